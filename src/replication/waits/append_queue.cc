#include "replication/waits/append_queue.h"

#include <algorithm>

namespace moldau {
namespace {

constexpr size_t kMaxCheapBatchBytes = 128 << 10;  // as sent, if it is compressed or has to be
constexpr size_t kQueuedAppendOverhead = 1 << 10;  // the entry, and its share of the pending response

// How many bytes of uncompressed records the lane may pass through the codecs.
int64_t cheap_record_bytes(Codec from, const ProduceRules& rules) {
  const Codec to = rules.compression.value_or(from);
  if (to == from) return 4 << 20;
  const int preset = compression_levels(to).preset;
  if (rules.compression_level.value_or(preset) > preset) return 0;
  return to == Codec::kGzip || to == Codec::kZstd ? 16 << 10 : 128 << 10;
}

size_t queued_bytes(const AppendCall& call) {
  return call.batches.size() + kQueuedAppendOverhead;
}

// A request has its transactional id once, but each of its batches keeps a copy, and so does the batch's verification.
size_t queued_bytes(const QueuedAppend& append) {
  return queued_bytes(append.call) + (2 * append.transactional_id.size());
}

}  // namespace

std::optional<ProduceVerdict> BatchValidator::validate_if_cheap(Bytes batch, const ProduceRules& rules,
                                                                SchemaCheck* schemas) {
  if (schemas) schemas->begin_pass(true);
  auto verdict = validate_on_lane(batch, rules, schemas);
  if (schemas && (schemas->pass().is_too_costly || schemas->pass().lacks_schemas)) verdict.reset();
  return verdict;
}

std::optional<ProduceVerdict> BatchValidator::validate_on_lane(Bytes batch, const ProduceRules& rules,
                                                               SchemaCheck* schemas) {
  const Codec codec = batch.size() < kBatchHeaderSize ? Codec::kNone : BatchHeader(batch.data()).codec();
  if (codec == Codec::kNone && rules.compression.value_or(codec) == codec)
    return on_lane_.validate(batch, rules, schemas);
  const int64_t limit = cheap_record_bytes(codec, rules);
  if (batch.size() > std::min(kMaxCheapBatchBytes, static_cast<size_t>(limit))) return std::nullopt;
  if (codec == Codec::kNone) return on_lane_.validate(batch, rules, schemas);
  // Only decompressing shows how large the records are. A refusal may be due to the lower limit, so the pool decides it.
  ProduceRules limited = rules;
  limited.limits.batch_bytes_floor = std::min(limit, rules.limits.batch_bytes_floor);
  limited.limits.batch_ratio = 0;
  ProduceVerdict verdict = on_lane_.validate(batch, limited, schemas);
  if (!verdict) return std::nullopt;
  return verdict;
}

void BatchValidator::validate_in_pool(Buffer batch, const ProduceRules& rules,
                                      std::shared_ptr<SchemaCheck> schemas, Done done) {
  jobs_.push_back({std::move(batch), rules, std::move(schemas), std::move(done)});
  if (jobs_.size() == 1) start_job();
}

void BatchValidator::start_job() {
  if (!in_pool_) in_pool_ = std::make_shared<ProduceValidator>();
  const Job& job = jobs_.front();
  pool_.call(
      lane_,
      [validator = in_pool_, batch = job.batch, rules = job.rules, schemas = job.schemas] {
        if (schemas) schemas->begin_pass(false);
        return validator->validate(batch, rules, schemas.get());
      },
      lifetime_.guard([this](ProduceVerdict verdict) {
        Done done = std::move(jobs_.front().done);
        jobs_.pop_front();
        if (!jobs_.empty()) start_job();
        done(std::move(verdict));
      }));
}

bool AppendQueue::has_room_for(const AppendCall& call) const {
  return lane_bytes_ == 0 || lane_bytes_ + queued_bytes(call) <= kMaxLaneBytes;
}

void AppendQueue::push(QueuedAppend append) {
  append.batch = Buffer::copy_of(append.call.batches);
  append.call.batches = append.batch.span();
  lane_bytes_ += queued_bytes(append);
  appends_.push_back(std::make_shared<QueuedAppend>(std::move(append)));
}

std::shared_ptr<QueuedAppend> AppendQueue::pop() {
  std::shared_ptr<QueuedAppend> first = std::move(appends_.front());
  appends_.pop_front();
  lane_bytes_ -= queued_bytes(*first);
  waiting_ = false;
  return first;
}

void AppendQueue::abandon(const ports::KnownLeader& leader) {
  while (!empty()) {
    lane_.post([done = std::move(pop()->done), leader]() mutable {
      done({.error = ErrorCode::kNotLeaderOrFollower, .leader = leader});
    });
  }
}

}  // namespace moldau
