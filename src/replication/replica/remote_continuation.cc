#include "replication/replica/remote_continuation.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "record/control_record.h"
#include "replication/replica/mirror_rules.h"
#include "replication/replica/partition_appender.h"

namespace moldau {
namespace {

void report_lost_marker(const PartitionLog& owner, ProducerId producer, const ProducerEntry& entry) {
  owner.host().logger.warn(
      "tiered", fmt::format("{}: aborting the transaction of producer {} from offset {}: its marker is lost",
                            owner.name(), producer.value, entry.transaction_start.value));
}

// A producer that has written since the election may have a live transaction, whose marker will end both.
bool has_lost_marker(const PartitionLog& owner, const ProducerEntry& entry) {
  if (!entry.in_transaction()) return false;
  const Offset first = std::max(entry.transaction_start, owner.log().log_start());
  const Offset uploaded = owner.uploaded_end(first).value_or(first);
  if (uploaded <= first) return false;
  const LeaderEpochs& epochs = owner.log().leader_epochs();
  return !entry.last_batch() ||
         epochs.epoch_for_offset(entry.last_batch()->last_offset) <= epochs.epoch_for_offset(uploaded - 1);
}

}  // namespace

bool RemoteContinuation::is_blank() const {
  const Log& log = owner_.log();
  return log.log_end() == Offset(0) || (log.log_end() == log.log_start() && log.leader_epochs().empty());
}

bool RemoteContinuation::may_lack_committed(bool elected_uncleanly) const {
  return elected_uncleanly || owner_.log().log_end() < owner_.log().damage().lost_high_watermark();
}

// With unclean.leader.election.enable, the topic prefers a quick leader to its records.
bool RemoteContinuation::is_needed(LeaderEpoch epoch, bool elected_uncleanly) const {
  if (!owner_.options().log.tiered() || !owner_.host().remote_logs || epoch <= ready_for_ || role_.leader())
    return false;
  return restarted_in_ > ready_for_ || is_blank() ||
         (may_lack_committed(elected_uncleanly) && !owner_.options().unclean_leader_election);
}

void RemoteContinuation::start(bool elected_uncleanly, io::Task done) {
  if (done_) return;
  done_ = std::move(done);
  owner_.host().remote_logs->find_uploaded_log(
      owner_.host().lane, {owner_.identity().id, role_.epoch(), may_lack_committed(elected_uncleanly)},
      lifetime_.guard([this, epoch = role_.epoch()](const Found& found) { on_found(epoch, found); }));
}

void RemoteContinuation::on_found(LeaderEpoch epoch, const Found& found) {
  if (!found) {
    owner_.host().logger.limited(io::Level::kWarn, "tiered",
                                 fmt::format("{} waits to learn whether tiered storage has later records: {}",
                                             owner_.name(), found.error().message));
    return finish(epoch, false);
  }
  if (!*found) return finish(epoch, true);
  const auto& [start, last] = **found;
  if (!role_.follows(epoch) || !owner_.available()) return finish(epoch, false);
  if (last.offset < start) {  // all uploads have been deleted
    if (!is_blank() || owner_.log().log_end() >= start) return finish(epoch, true);
    return follower_.restart_in(epoch, {start, start},
                                lifetime_.guard([this, epoch](const PartitionFollower::Followed& result) {
                                  finish(epoch, result.error == ErrorCode::kNone);
                                }));
  }
  const auto own = owner_.log().leader_epochs().latest();
  const bool was_discarded = !is_blank() && own && own->epoch > last.epoch;
  if (was_discarded || owner_.log().log_end() > last.offset) return abort_decided(epoch, last);
  restarted_in_ = epoch;  // the next attempt finds that the log has the record
  follower_.restart_after(epoch, start, last,
                          lifetime_.guard([this, epoch](const PartitionFollower::Followed& /*result*/) {
                            finish(epoch, false);
                          }));
}

// Only stable offsets are uploaded. A transaction that is still open there has lost its marker, and no coordinator will send another.
void RemoteContinuation::abort_decided(LeaderEpoch epoch, OffsetAndEpoch last) {
  if (is_unfinished_copy(owner_)) return finish(epoch, true);  // the source still has the marker
  const Log& log = owner_.log();
  if (log.log_end() <= last.offset || log.leader_epochs().epoch_for_offset(last.offset) != last.epoch ||
      log.damage().stale_producer_state())
    return finish(epoch, true);
  std::map<ProducerId, ProducerEntry> decided;
  for (const auto& [producer, entry] : log.producers().entries())
    if (entry.in_transaction() && entry.transaction_start <= last.offset) decided.emplace(producer, entry);
  if (decided.empty()) return finish(epoch, true);
  std::string markers;
  Offset end = log.log_end();
  for (const auto& [producer, entry] : decided) {
    report_lost_marker(owner_, producer, entry);
    markers +=
        build_end_transaction({end, epoch, owner_.host().stamp_ms(), producer, entry.epoch},
                              {.commit = false, .coordinator_epoch = std::max(entry.coordinator_epoch, 0)});
    end = end + int64_t{1};
  }
  Buffer frame = Buffer::copy_of(as_bytes(markers));
  const Bytes records(frame);
  follower_.append_fetched(
      {epoch, log.log_end(), records, std::move(frame), role_.high_watermark(), log.log_start()},
      lifetime_.guard([this, epoch](const PartitionFollower::Followed& result) {
        finish(epoch, result.error == ErrorCode::kNone);
      }));
}

bool RemoteContinuation::abort_remaining(PartitionAppender& appender) {
  const Log& log = owner_.log();
  const Offset stable = std::max(log.last_stable_offset(role_.high_watermark()), log.log_start());
  if (owner_.uploaded_end(stable) <= stable || is_unfinished_copy(owner_)) return true;
  if (log.damage().stale_producer_state()) return false;
  std::map<ProducerId, ProducerEntry> decided;
  for (const auto& [producer, entry] : log.producers().entries())
    if (has_lost_marker(owner_, entry)) decided.emplace(producer, entry);
  for (const auto& [producer, entry] : decided) {
    std::string marker = build_marker_batch(
        {.producer = {producer, entry.epoch}, .coordinator_epoch = std::max(entry.coordinator_epoch, 0)},
        owner_.host().stamp_ms());
    if (!appender.append_own({reinterpret_cast<uint8_t*>(marker.data()), marker.size()})) return false;
    report_lost_marker(owner_, producer, entry);
  }
  return true;
}

void RemoteContinuation::finish(LeaderEpoch epoch, bool succeeded) {
  constexpr Duration kRetry = std::chrono::milliseconds(500);
  if (succeeded) ready_for_ = epoch;
  pause_ = owner_.host().lane.after(succeeded ? Duration::zero() : kRetry, [this] {
    if (!owner_.retiring()) std::exchange(done_, nullptr)();
  });
}

}  // namespace moldau
