#include "backup/restore/loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>

#include "client/topics.h"
#include "protocol/messages/copy_batches.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"

namespace moldau::backup {
namespace {

constexpr Duration kLoadPatience = std::chrono::minutes(2);  // without any progress
constexpr Duration kPollInterval =
    std::chrono::seconds(10);  // so that the brokers do not take the restore for abandoned

// The batches that have offsets from `from` on, and below `to`.
Bytes batches_between(Bytes batches, Offset from, Offset to) {
  size_t begin = 0, end = 0;
  BatchWalk walk(batches, CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.what == BatchFound::kBatch && next.header().next_offset() <= to;
       next = walk.next()) {
    end = walk.position();
    if (next.header().next_offset() <= from) begin = end;
  }
  return batches.subspan(begin, end - begin);
}

WantedRanges ranges_of(std::span<const Loader::Target> targets) {
  WantedRanges wanted;
  for (const Loader::Target& target : targets) wanted[target.chain.id] = target.wanted();
  return wanted;
}

std::function<Status(const Damage&)> refuse_damage(const WantedRanges& wanted) {
  return [&wanted](const Damage& damage) -> Status {
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("{}, so {} lacks the offsets {} to {}", damage.cause,
                            wanted.at(damage.chain).partition, damage.from.value, damage.to.value - 1));
  };
}

}  // namespace

std::string Loader::Target::text() const {
  return fmt::format("{}-{}", topic, index);
}

WantedRange Loader::Target::wanted() const {
  return {text(), std::max(start, log_end), end, chain.first_index, chain.last_index};
}

Result<int64_t> Loader::measure(Bucket& bucket, std::span<const Target> targets) {
  TRY_ASSIGN(const ListedIndexes indexes, list_indexes(bucket));
  const WantedRanges wanted = ranges_of(targets);
  int64_t bytes = 0;
  const auto count = [&](std::span<const Chunk> chunks) {
    for (const Chunk& chunk : chunks) bytes += chunk.size;
    return Status();
  };
  TRY(visit_chunks(bucket, indexes, wanted, {count, refuse_damage(wanted), false}));
  return bytes;
}

Status Loader::run() {
  for (Target& target : targets_) by_chain_[target.chain.id] = &target;
  const auto is_sent = [](const Target& target) { return target.log_end >= target.end; };
  const auto is_done = [](const Target& target) {
    return target.committed >= target.end && target.log_start >= target.start;
  };
  Instant changed_at = cluster_.wire().now();
  for (;;) {
    TRY(poll());
    if (const auto longer =
            std::ranges::find_if(targets_, [](const Target& each) { return each.log_end > each.end; });
        longer != targets_.end())
      return fail(ErrorCode::kPolicyViolation, longer->text() + " has more records than this point");
    const auto awaited = std::ranges::find_if_not(targets_, is_done);
    if (awaited == targets_.end()) return {};
    if (!std::ranges::all_of(targets_, is_sent)) {
      TRY(pass());
      changed_at = cluster_.wire().now();
    } else if (cluster_.wire().now() - changed_at > kLoadPatience) {
      return fail(ErrorCode::kRequestTimedOut,
                  fmt::format("the replicas of {} do not confirm its records", awaited->text()));
    }
    TRY(on_progress_(done_, total_));
    cluster_.wire().pause(std::chrono::milliseconds(5));
  }
}

Status Loader::pass() {
  TRY_ASSIGN(const int64_t left, measure(bucket_, targets_));
  total_ = done_ + left;
  TRY_ASSIGN(const ListedIndexes indexes, list_indexes(bucket_));
  const WantedRanges wanted = ranges_of(targets_);
  is_rewound_ = false;
  const Status sent = visit_chunks(
      bucket_, indexes, wanted,
      {[this](std::span<const Chunk> chunks) { return send_chunks(chunks); }, refuse_damage(wanted)});
  if (is_rewound_) return {};
  TRY(sent);
  const Status filled = fill_gaps();
  return is_rewound_ ? Status() : filled;
}

Status Loader::send_chunks(std::span<const Chunk> chunks) {
  std::vector<Piece> pieces;
  std::list<std::string> joined;
  for (size_t i = 0; i < chunks.size();) {
    const Chunk& first = chunks[i];
    Target& target = *by_chain_.at(first.chain);
    Piece& piece = pieces.emplace_back(&target, first.batches);
    done_ += first.size;
    const size_t second = ++i;
    for (; i < chunks.size() && chunks[i].chain == first.chain; ++i) {
      if (i == second) joined.emplace_back(as_text(piece.batches));
      piece.batches = as_bytes(joined.back().append(as_text(chunks[i].batches)));
      done_ += chunks[i].size;
    }
  }
  TRY(send(std::move(pieces)));
  if (cluster_.wire().now() - polled_at_ > kPollInterval) TRY(poll());
  return on_progress_(done_, total_);
}

// A partition whose records had all expired still has its offsets. An empty batch takes the last one.
Status Loader::fill_gaps() {
  std::vector<Piece> pieces;
  std::list<std::string> batches;
  for (Target& target : targets_) {
    if (target.log_end >= target.end) continue;
    const std::string& batch =
        batches.emplace_back(empty_batch({.base_offset = target.end - 1}, target.end - 1, 0));
    pieces.push_back({&target, as_bytes(batch)});
  }
  return send(std::move(pieces));
}

Status Loader::poll() {
  std::vector<Piece> pieces;
  pieces.reserve(targets_.size());
  for (Target& target : targets_) pieces.push_back({&target});
  polled_at_ = cluster_.wire().now();
  return send(std::move(pieces));
}

// Until each leader has appended its batches, or has reported its log if there are none.
Status Loader::send(std::vector<Piece> pieces) {
  client::Wire& wire = cluster_.wire();
  for (Instant progressed_at = wire.now();;) {
    if (is_rewound_ && std::ranges::any_of(pieces, [](const Piece& piece) { return !piece.batches.empty(); }))
      return fail(ErrorCode::kOffsetOutOfRange);  // pass() ends
    std::erase_if(pieces, [](Piece& piece) {
      if (piece.batches.empty()) return piece.is_reported;
      const Target& target = *piece.target;
      piece.batches = batches_between(
          piece.batches, target.start < target.end ? std::max(target.start, target.log_end) : target.log_end,
          target.end);
      return piece.batches.empty();
    });
    if (pieces.empty()) return {};
    if (std::exchange(has_lost_leader_, false)) find_leaders();
    TRY_ASSIGN(const bool has_progressed, exchange(pieces));
    if (has_progressed) progressed_at = wire.now();
    if (wire.now() - progressed_at > kLoadPatience) return fail(ErrorCode::kRequestTimedOut, problem_);
    if (wire.now() - progressed_at > client::kNoticeableWait)
      cluster_.report_wait("this to pass: " + problem_);
    if (has_progressed) continue;
    TRY(on_progress_(done_, total_));
    wire.pause(from_ms(has_lost_leader_ ? 50 : 1));
  }
}

Result<bool> Loader::exchange(std::span<Piece> pieces) {
  using Request = protocol::CopyBatchesRequest;
  std::map<BrokerId, std::vector<Piece*>> led;
  for (Piece& piece : pieces) led[piece.target->leader].push_back(&piece);
  if (const auto leaderless = led.extract(kNoBroker)) {
    has_lost_leader_ = true;
    problem_ = leaderless.mapped().front()->target->text() + " has no leader";
  }
  std::vector<client::Cluster::Ask<Request>> asks;
  for (const auto& [broker, some] : led) {
    asks.push_back({broker, {.mirror = mirror_}});
    for (const Piece* piece : some) {
      const Target& target = *piece->target;
      asks.back().request.partitions.push_back(
          {target.topic_id, target.index, target.start.value, target.end.value, target.log_end.value,
           protocol::Records(target.is_busy ? Bytes() : piece->batches)});
    }
  }
  const auto replies = cluster_.ask_each<Request>(asks);
  bool has_progressed = false;
  for (size_t i = 0; i < replies.size(); ++i) {
    const std::vector<Piece*>& some = led.at(asks[i].broker);
    if (replies[i] &&
        replies[i]->message.error_code == static_cast<int16_t>(ErrorCode::kClusterAuthorizationFailed))
      return std::unexpected(client::answer_error("the restore", replies[i]->message.error_code));
    if (!replies[i] || replies[i]->message.partitions.size() != some.size()) {
      has_lost_leader_ = true;
      problem_ = replies[i] ? fmt::format("broker {} is not ready", asks[i].broker.value)
                            : replies[i].error().message;
      continue;
    }
    for (size_t k = 0; k < some.size(); ++k) {
      TRY_ASSIGN(const bool has_taken, take(*some[k], replies[i]->message.partitions[k]));
      has_progressed |= has_taken;
    }
  }
  return has_progressed;
}

// True: the piece has come closer to its end.
Result<bool> Loader::take(Piece& piece, const auto& reported) {
  Target& target = *piece.target;
  const auto error = static_cast<ErrorCode>(reported.error_code);
  if (error != ErrorCode::kNone || !reported.problem.empty())
    problem_ =
        fmt::format("{}: {}", target.text(), reported.problem.empty() ? error_name(error) : reported.problem);
  if (error != ErrorCode::kNone && !is_retriable(error)) return fail(error, problem_);
  has_lost_leader_ |= error != ErrorCode::kNone;
  if (error != ErrorCode::kNone) return false;
  const Offset before = std::exchange(target.log_end, Offset(reported.log_end_offset));
  target.log_start = Offset(reported.log_start_offset);
  target.committed = Offset(reported.high_watermark);
  target.is_busy = reported.is_busy;
  piece.is_reported = true;
  is_rewound_ |= target.log_end < before;
  return target.log_end > before || piece.batches.empty();
}

void Loader::find_leaders() {
  const auto topics = client::all_topics(cluster_);
  if (!topics) return;
  client::PartitionFinder finder(*topics);
  for (Target& target : targets_) {
    const client::PartitionInfo* partition = finder.find(target.topic, target.index);
    target.leader = partition ? partition->leader : kNoBroker;
  }
}

}  // namespace moldau::backup
