#include "replication/replica/partition_mirror.h"

#include <fmt/format.h>

#include <map>

#include "log/state/mirror_seal.h"
#include "log/write/append_rules.h"
#include "mirror/topic_mark.h"
#include "record/batch_walk.h"
#include "replication/replica/mirror_rules.h"

namespace moldau {
namespace {

constexpr int64_t kMostUncommittedCopied = 8 << 20;

Result<mirror::Overlap> compare_with_stored(LogRead stored, Bytes of_source) {
  if (stored.range.file) {
    stored.copy = Buffer::allocate(static_cast<size_t>(stored.range.length));
    stored.copy = stored.copy.slice(
        0, stored.range.file->read_at(stored.range.position, stored.copy.span()).value_or(0));
  }
  const NextBatch batch = BatchWalk(stored.copy).next();
  if (batch.what != BatchFound::kBatch)
    return fail(ErrorCode::kKafkaStorageError, "cannot read the last copied batch");
  return mirror::compare_batches(batch.bytes, of_source);
}

Result<AppendResult> write_as_given(PartitionLog& owner, PartitionRole& role, Bytes batches,
                                    OpenFiles open_files) {
  auto appended = owner.log().append_as_follower(batches, {.origin = AppendOrigin::kReplication,
                                                           .leader_epoch = role.epoch(),
                                                           .now_ms = owner.host().stamp_ms(),
                                                           .open_files = open_files});
  owner.note_append(appended);
  if (appended && !appended->needs_open) role.show_when_durable();
  return appended;
}

// The seal changes the producers' state, so the batch is tried on a copy of that state.
Status check_behind_seal(PartitionLog& owner, const BatchHeader& seal, MutableBytes batch,
                         const AppendOptions& how) {
  const LogOptions& options = owner.log().options();
  TRY(check_fits_segment(owner, batch, how, options));
  ProducerState state = owner.log().producers();
  ProducerAppend sealing(state, {.origin = AppendOrigin::kReplication});
  TRY(sealing.add(seal));
  sealing.commit(how.now_ms);
  stamp_batch(batch.data(), seal.next_offset(), how.leader_epoch);
  ProducerAppend writing(state, producer_rules(how, options));
  TRY(writing.add(BatchHeader(batch.data())));
  return {};
}

}  // namespace

Result<AppendResult> append_due_seal(PartitionLog& owner, PartitionRole& role, MutableBytes batch,
                                     const AppendOptions& how) {
  const std::string seal = build_mirror_seal(owner.identity().id.topic_id,
                                             {owner.log().log_end(), role.epoch()}, owner.host().stamp_ms());
  TRY(check_behind_seal(owner, BatchHeader(as_bytes(seal).data()), batch, how));
  return write_as_given(owner, role, as_bytes(seal), how.open_files);
}

mirror::LocalLog PartitionMirror::local() const {
  const LogOptions& options = owner_.options().log;
  return {log().log_start(), role_.high_watermark(), log().log_end(), log().producers().first_undecided(),
          options.cleanup_compact ? options.delete_retention_ms : mirror::Synced::kNotCompacted};
}

bool PartitionMirror::has_seal() const {
  return own_seal(owner_).has_value() || was_never_copied(owner_);
}

std::optional<std::string_view> PartitionMirror::obstacle() {
  const auto& mark = owner_.options().mirror;
  const std::optional<Leader>& leader = role_.leader();
  if (!leader || !mark || mark->state != mirror::State::kMirroring || has_seal() ||
      checkpoint_.holds_appends())
    return "";
  if (!leader->has_min_isr()) return "too few replicas are in sync";
  if (!owner_.claim_space(io::SpaceUse::kNewData)) return "the leader's disk is full";
  if (log().damage().stale_producer_state()) return "the log is damaged, so its transactions are unknown";
  if (role_.high_watermark() < log().log_end() && owner_.uncommitted().at_most() > kMostUncommittedCopied)
    return "";
  return std::nullopt;
}

// Followers learn where an epoch starts from its first batch, so an empty one stands at the start of a gap there.
Result<AppendResult> PartitionMirror::begin_epoch(const BatchHeader& first, OpenFiles open_files) {
  constexpr int64_t kMostCovered = 100'000;
  const Offset end = log().log_end();
  if (first.base_offset() <= end || log().leader_epochs().epoch_for_offset(end - 1) == role_.epoch())
    return AppendResult{};
  const Offset last = std::min(first.base_offset() - 1, end + kMostCovered);
  return write_as_given(
      owner_, role_,
      as_bytes(empty_batch({.base_offset = end, .leader_epoch = role_.epoch()}, last, first.max_timestamp())),
      open_files);
}

void PartitionMirror::append(Buffer batches, OpenFiles open_files, LogOwner::Done done) {
  if (!leads_in(BatchHeader(batches.data()).leader_epoch()) || obstacle())
    return done(fail(ErrorCode::kNotLeaderOrFollower));
  auto appended = begin_epoch(BatchHeader(batches.data()), open_files);
  if (appended && !appended->needs_open) appended = write_as_given(owner_, role_, batches, open_files);
  if (!appended) return done(std::unexpected(appended.error()));
  if (!appended->needs_open) return done({});
  owner_.open_files(
      [this, batches = std::move(batches), done = std::move(done)](const Status& opened) mutable {
        if (opened) return append(std::move(batches), OpenFiles::kOnLane, std::move(done));
        owner_.append_failed(opened.error());
        done(opened);
      });
}

void PartitionMirror::compare(Buffer of_source, const std::shared_ptr<ColdRead>& answered, Compared done) {
  if (!owner_.available()) return done(fail(ErrorCode::kNotLeaderOrFollower));
  const Offset end = log().log_end();
  if (end <= log().local_start()) return done(mirror::Overlap::kUnknown);
  auto read =
      log().read({.offset = end - 1, .max_bytes = 1, .min_one_message = true, .upper_bound = end}, answered);
  if (!read) return done(std::unexpected(read.error()));
  if (const auto cold = read->cold) {
    return owner_.run([cold] { cold->run(); },
                      [this, cold, of_source = std::move(of_source), done = std::move(done)]() mutable {
                        compare(std::move(of_source), cold, std::move(done));
                      });
  }
  if (read->range.length == 0) return done(mirror::Overlap::kUnknown);
  owner_.call(
      [stored = *std::move(read), of_source = std::move(of_source)]() mutable {
        return compare_with_stored(std::move(stored), of_source);
      },
      std::move(done));
}

void PartitionMirror::advance_log_start(Offset start) {
  if (start <= log().log_start() || !is_unfinished_copy(owner_) ||
      !log().advance_log_start(start, role_.high_watermark(), "the source's has risen"))
    return;
  role_.watches().note_change();
  owner_.note_tier_event();
}

// The first call writes a seal, which marks the stop offset. The next writes the abort markers and a second seal.
void PartitionMirror::abort_transactions() {
  if (checkpoint_.holds_appends() || log().damage().stale_producer_state() || log().pending_open()) return;
  const WallMs now_ms = owner_.host().stamp_ms();
  std::map<ProducerId, ProducerEntry> open;
  for (const auto& [producer, entry] : log().producers().entries())
    if (entry.in_transaction() && has_seal()) open.emplace(producer, entry);
  std::string batches;
  Offset end = log().log_end();
  for (const auto& [producer, entry] : open) {
    batches +=
        build_end_transaction({end, role_.epoch(), now_ms, producer, entry.epoch},
                              {.commit = false, .coordinator_epoch = std::max(entry.coordinator_epoch, 0)});
    end = end + 1;
  }
  batches += build_mirror_seal(owner_.identity().id.topic_id, {end, role_.epoch()}, now_ms);
  if (!write_as_given(owner_, role_, as_bytes(batches), OpenFiles::kOnLane)) return;
  for (const auto& [producer, entry] : open)
    owner_.host().logger.warn(
        "mirror", fmt::format("{}: aborted the open transaction of the source's producer {} from offset {}",
                              owner_.name(), producer.value, entry.transaction_start.value));
}

// True once the log is committed and on this broker's disk below `end`, with its log start offset.
bool PartitionMirror::make_durable(Offset end) {
  const bool is_synced = log().synced_end() >= end,
             has_durable_start = checkpoint_.log_start() >= log().log_start();
  if (!is_synced && !log().flushing()) owner_.flush();
  if (!has_durable_start) checkpoint_.write_log_start([] {});
  return is_synced && has_durable_start && role_.high_watermark() >= end;
}

std::optional<mirror::Seal> PartitionMirror::seal() {
  const auto& mark = owner_.options().mirror;
  if (!mark || !mark->is_ending()) return std::nullopt;
  if (mark->state == mirror::State::kStopping && was_never_copied(owner_))
    return mirror::Seal::deferred(Offset(0));
  const auto recorded = mark->seal(owner_.identity().id.partition);
  if (lacks_seal(owner_) && can_defer_seal(owner_)) {
    const auto deferred = mirror::Seal::deferred(log().log_end());
    return deferred == recorded || make_durable(deferred.stop) ? std::optional(deferred) : std::nullopt;
  }
  if (lacks_seal(owner_)) abort_transactions();
  if (lacks_seal(owner_)) return std::nullopt;
  const auto own = own_seal(owner_);
  if (!own || !own->is_complete || (recorded && recorded->last == own->last)) return recorded;
  if (!make_durable(own->last + 1)) return std::nullopt;
  return mirror::Seal{own->first, own->last,
                      log().leader_epochs().epoch_for_offset(own->last).value_or(kNoLeaderEpoch)};
}

}  // namespace moldau
