#include "replication/repair/driver/repair_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "log/damage/wrong_epochs.h"
#include "log/repair/own_copy.h"
#include "replication/replica/remote_replay.h"

namespace moldau {
namespace {

constexpr Duration kRemoteRepairWait = std::chrono::seconds(10);

const DamagedRange* next_damaged_records(const Log& log, Offset from) {
  const auto ranges = log.damage().ranges();
  const auto at = std::ranges::find_if(
      ranges, [&](const DamagedRange& range) { return range.end > std::max(from, range.first); });
  return at == ranges.end() ? nullptr : &*at;
}

// A repair that has begun has forgotten the sum, and may have overwritten a part of a batch.
bool has_only_wrong_sum(const Log& log, const DamagedRange& range) {
  const SegmentSet& segments = log.parts().segments;
  return range.reason == kWrongHeaderSum && segments[segments.floor(range.segment)].header_sum;
}

FetchedCopy fetched_copy_of(const protocol::FetchResponse::PartitionData& data) {
  FetchedCopy copy{.records = data.records ? data.records->bytes() : Bytes(),
                   .high_watermark = Offset(data.high_watermark),
                   .last_stable_offset = Offset(data.last_stable_offset)};
  if (!data.aborted_transactions) return copy;
  for (const auto& aborted : *data.aborted_transactions)
    copy.aborted.emplace_back(ProducerId(aborted.producer_id), Offset(aborted.first_offset));
  return copy;
}

}  // namespace

RepairRun::RepairRun(PartitionHost& host, const RepairPeers::Parts& peers,
                     const std::shared_ptr<Partition>& partition, io::Task done)
    : host_(host), peers_(host.lane, peers), partition_(partition), done_(std::move(done)) {
  then(&RepairRun::begin_search);
}

void RepairRun::then(Step step) {
  host_.lane.post(lifetime_.guard([this, step] {
    const auto partition = partition_.lock();
    if (!partition) return finish();
    partition->damage().when_available(lifetime_.guard([this, step, held = partition.get()](bool available) {
      available ? (this->*step)(*held) : finish();
    }));
  }));
}

void RepairRun::report_misses(Partition& partition) {
  partition.damage().set_misses(misses_);
  finish();
}

void RepairRun::finish() {
  host_.lane.post(lifetime_.guard(std::move(done_)));
}

// Null if a truncation, retention or a skip has removed it meanwhile.
const DamagedRange* RepairRun::searched_range(const Partition& partition) const {
  const DamagedRange* range = next_damaged_records(partition.log(), next_);
  return range && range->first <= next_ ? range : nullptr;
}

void RepairRun::begin_search(Partition& partition) {
  search_.reset();
  remote_deadline_.cancel();
  remote_tried_ = was_kept_ = false;
  const DamagedRange* range = next_damaged_records(partition.log(), next_);
  auto sources = peers_.sources(partition.identity().id);
  if (!range || !sources) return report_misses(partition);
  next_ = std::max(next_, range->first);
  const Offset start = partition.log().log_start();
  if (range->end <= start) return replace(partition, {.end = range->end});  // these records are deleted
  may_use_own_ = std::ranges::all_of(*sources, &RepairSource::is_new);
  search_.emplace(std::max(next_, start), std::move(*sources), last_source_);
  fetch(partition);
}

void RepairRun::fetch(Partition& partition) {
  const DamagedRange* range = searched_range(partition);
  if (!range) return then(&RepairRun::begin_search);
  const RepairSource* source = search_->source();
  if ((!source || search_->is_last_resort()) && !std::exchange(remote_tried_, true))
    return read_remote(partition);
  if (!source && std::exchange(may_use_own_, false) && read_own(partition, *range)) return;
  if (!source && search_->waiting_for().empty() && has_only_wrong_sum(partition.log(), *range)) {
    next_ = range->end;
    return partition.damage().accept_headers(
        range->segment,
        lifetime_.guard([this](const Status& /*accepted*/) { then(&RepairRun::begin_search); }));
  }
  if (!source) {
    const Offset end = std::min(search_->resume_at().value_or(range->end), range->end);
    // A deletion leaves no records before those that it removes.
    const bool may_be_deleted =
        !was_kept_ && range->begin_byte == 0 && end <= partition.log().damage().presumed_end();
    if (may_be_deleted && search_->waiting_for().empty()) {
      host_.logger.warn("repair", fmt::format("{}: no replica has offsets {} to {}; they count as deleted",
                                              partition.identity().text(), next_.value, end.value - 1));
      search_.reset();
      return replace(partition, {.end = end});
    }
    misses_.push_back({next_, search_->waiting_for()});
    next_ = end;
    return then(&RepairRun::begin_search);
  }
  request_ = {.id = partition.identity().id,
              .offset = search_->offset(),
              .max_bytes = repair_fetch_bytes(*range),
              .kind = source->serves_repairs ? ports::RepairFetch::kRead : ports::RepairFetch::kNone,
              .lists_aborted = partition.log().cleaned_to().has_value()};
  peers_.fetch(source->id, request_, [this](RepairPeers::Response response) {
    response_ = std::move(response);
    then(&RepairRun::on_response);
  });
}

// The copy is judged in the task that acquires the log, so no truncation can come between.
void RepairRun::on_response(Partition& partition) {
  const RepairPeers::Response response = std::exchange(response_, {});
  const FetchedCopy copy = fetched_copy_of(response.data);
  host_.damage_counts.repair_bytes += copy.records.size();
  const Log& log = partition.log();
  const DamagedRange* range = searched_range(partition);
  if (!range || request_.lists_aborted != log.cleaned_to().has_value()) return then(&RepairRun::begin_search);
  const RepairSource& source = *search_->source();
  auto error = static_cast<ErrorCode>(response.data.error_code);
  // A consumer's fetch ends at the high watermark, which may still rise.
  if (error == ErrorCode::kNone && copy.records.empty())
    error = source.serves_repairs ? ErrorCode::kOffsetOutOfRange : ErrorCode::kOffsetNotAvailable;
  if (error != ErrorCode::kNone)
    return on_error(partition, error,
                    Offset(std::max(response.data.intact_from, response.data.log_start_offset)));
  on_piece(partition, plan_piece(target_of(partition, *range), source, copy));
}

RepairTarget RepairRun::target_of(const Partition& partition, const DamagedRange& range) const {
  const Log& log = partition.log();
  return {.range = range,
          .epochs = log.leader_epochs(),
          .from = next_,
          .log_start = log.log_start(),
          .high_watermark = partition.high_watermark(),
          .last_stable_offset = std::max(log.last_stable_offset(partition.high_watermark()),
                                         log.cleaned_to().value_or(Offset(0))),
          .compacts = log.options().cleanup_compact,
          .was_compacted = log.cleaned_to().has_value()};
}

// The other replicas may have deleted their copies because the remote tier has one.
void RepairRun::read_remote(Partition& partition) {
  const DamagedRange* range = searched_range(partition);
  if (!range) return then(&RepairRun::begin_search);
  const Offset from = search_->offset();
  const auto remote = partition.tier().uploaded_range(from);
  if (!remote) return leave_for_later(partition);
  if (remote->local_start <= from) {
    remote_deadline_.cancel();
    return fetch(partition);
  }
  remote_read_.emplace();
  if (!remote_deadline_) {
    remote_deadline_ = host_.lane.after(kRemoteRepairWait, [this] {
      remote_deadline_.cancel();
      if (!remote_read_) return;  // the next step is on its way
      remote_read_.reset();
      then(&RepairRun::leave_for_later);
    });
  }
  const auto on_read = [this, &pool = partition.pool()](ports::RemoteRecords records) {
    if (records.state == ports::RemoteRecords::State::kPending) return;
    remote_deadline_.cancel();
    remote_ = std::move(records);
    pool.call(
        host_.lane, [found = remote_] { return bytes_of_remote(found); },
        lifetime_.guard([this](std::string bytes) {
          remote_bytes_ = std::move(bytes);
          then(&RepairRun::on_remote);
        }));
  };
  host_.remote_logs->read(host_.lane,
                          {.range = *remote,
                           .offset = from,
                           .upper_bound = remote->local_start,
                           .max_bytes = repair_fetch_bytes(*range),
                           .min_one_message = true},
                          remote_read_->guard(on_read), remote_read_->guard([this] {
                            remote_read_.reset();
                            then(&RepairRun::read_remote);
                          }));
}

void RepairRun::on_remote(Partition& partition) {
  const std::string bytes = std::exchange(remote_bytes_, {});
  const ports::RemoteRecords records = std::exchange(remote_, {});
  const DamagedRange* range = searched_range(partition);
  if (!range) return then(&RepairRun::begin_search);
  if (records.state != ports::RemoteRecords::State::kRead) return fetch(partition);
  if (bytes.empty()) return leave_for_later(partition);
  host_.damage_counts.repair_bytes += bytes.size();
  RepairPiece piece =
      plan_piece(target_of(partition, *range), {.id = kNoBroker, .coordinated = false, .both_in_sync = false},
                 {.records = as_bytes(bytes), .high_watermark = records.end});
  if (piece.verdict != RepairPiece::Verdict::kUsable) return fetch(partition);
  origin_ = "tiered storage";
  replace(partition, std::move(piece));
}

// Beside other replicas, a batch with another epoch may be one that a later leader has discarded.
bool RepairRun::read_own(Partition& partition, const DamagedRange& range) {
  auto read = prepare_own_copy(partition.log(), range);
  if (!read) return false;
  partition.pool().call(host_.lane, std::move(read), lifetime_.guard([this](std::string bytes) {
    own_bytes_ = std::move(bytes);
    then(&RepairRun::on_own);
  }));
  return true;
}

void RepairRun::on_own(Partition& partition) {
  const DamagedRange* range = searched_range(partition);
  if (!range) return then(&RepairRun::begin_search);
  const Log& log = partition.log();
  auto batches = with_epochs_of(log.leader_epochs(), *range, std::exchange(own_bytes_, {}),
                                log.cleaned_to().has_value());
  if (!batches) return fetch(partition);
  origin_ = "the log's own leader epochs";
  replace(partition, {.end = range->end, .batches = *std::move(batches)});
}

// The remote tier may have a copy, so the range must not count as lost.
void RepairRun::leave_for_later(Partition& partition) {
  host_.logger.limited(io::Level::kWarn, "repair",
                       fmt::format("{}: the repair of offset {} waits for tiered storage",
                                   partition.identity().text(), next_.value));
  if (const DamagedRange* range = searched_range(partition)) {
    std::erase_if(misses_, [&](const PartitionDamage::Miss& miss) { return miss.offset >= range->first; });
    next_ = std::min(search_->resume_at().value_or(range->end), range->end);
  }
  then(&RepairRun::begin_search);
}

void RepairRun::on_error(Partition& partition, ErrorCode error, Offset intact_from) {
  was_kept_ |= error == ErrorCode::kCorruptMessage && intact_from < partition.log().damage().presumed_end();
  if (error == ErrorCode::kCorruptMessage || error == ErrorCode::kOffsetOutOfRange) {
    search_->on_no_copy(intact_from);
  } else {
    report(partition, std::string(error_name(error)));
    search_->on_unavailable();
  }
  fetch(partition);
}

void RepairRun::on_piece(Partition& partition, RepairPiece piece) {
  switch (piece.verdict) {
    case RepairPiece::Verdict::kUsable: return replace(partition, std::move(piece));
    case RepairPiece::Verdict::kHasGaps:
      if (!search_->is_last_resort()) {
        search_->on_copy_with_gaps();
      } else if (search_->resume_at().value_or(piece.end) < piece.end) {
        search_->on_no_copy();  // another replica may have records for a part of the gap
      } else {
        host_.logger.limited(
            io::Level::kWarn, "repair",
            fmt::format(
                "{}: offsets {} to {} were skipped or compacted on broker {}; no replica has more of them",
                partition.identity().text(), next_.value, piece.end.value - 1, search_->source()->id.value));
        return replace(partition, std::move(piece));
      }
      break;
    case RepairPiece::Verdict::kNotYet:
      report(partition, piece.why);
      search_->on_unavailable();
      break;
    case RepairPiece::Verdict::kUnusable:
      was_kept_ = true;
      report(partition, piece.why);
      search_->on_no_copy(piece.end);
      break;
  }
  fetch(partition);
}

void RepairRun::replace(Partition& partition, RepairPiece piece) {
  ASSERT(piece.end > next_, "a repair makes progress");
  partition.damage().replace(
      next_, piece.end, std::move(piece.batches),
      lifetime_.guard([this, &partition, end = piece.end](const Status& replaced) {
        const std::string_view origin = std::exchange(origin_, {});
        if (replaced) {
          if (!origin.empty()) {
            host_.logger.info("repair",
                              fmt::format("{}: offsets {} to {} are repaired from {}",
                                          partition.identity().text(), next_.value, end.value - 1, origin));
          } else if (search_) {
            last_source_ = search_->source()->id;
            host_.logger.info("repair", fmt::format("{}: offsets {} to {} are repaired from broker {}",
                                                    partition.identity().text(), next_.value, end.value - 1,
                                                    last_source_.value));
          }
          next_ = end;
          return then(&RepairRun::begin_search);
        }
        if (search_ && replaced.error().code == ErrorCode::kCorruptMessage) {
          if (!origin.empty()) return then(&RepairRun::fetch);
          report(partition, replaced.error().message);
          search_->on_no_copy();
          return then(&RepairRun::fetch);
        }
        host_.logger.limited(io::Level::kWarn, "repair",
                             fmt::format("{}: cannot repair offset {}: {}", partition.identity().text(),
                                         next_.value, replaced.error().message));
        // A copy exists, so the range must not count as lost.
        misses_.clear();
        then(&RepairRun::report_misses);
      }));
}

void RepairRun::report(const Partition& partition, const std::string& why) const {
  host_.logger.limited(
      io::Level::kInfo, "repair",
      fmt::format("{}: cannot use broker {}'s copy of offset {}: {}", partition.identity().text(),
                  search_->source()->id.value, search_->offset().value, why));
}

}  // namespace moldau
