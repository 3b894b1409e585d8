#include "replication/replica/partition_log.h"

#include <utility>

#include "log/state/segment_names.h"
#include "metadata/topic_traits.h"

namespace moldau {

PartitionLog::PartitionLog(PartitionHost& host, Identity identity, const TopicOptions& options,
                           std::unique_ptr<Log> opened, std::function<void(const Status&)> on_flushed)
    : LogOwner({host.lane, host.pool, host.logger, host.files, std::move(on_flushed)}, std::move(opened)),
      host_(host),
      identity_(std::move(identity)),
      options_(options) {
  use_directory();
  if (log().unflushed() > 0) flush_within(options_.log.flush_ms);
}

void PartitionLog::use_directory() {
  set_pool(host_.pool_of(log()));
  if (host_.syncs_of) set_directory(host_.syncs_of(parent_directory(log().directory())));
}

void PartitionLog::set_options(const TopicOptions& options) {
  note_tier_event();  // this may turn tiering off
  options_ = options;
  update_options(options_.log);
  if (log().unflushed() > 0) flush_within(options_.log.flush_ms);
}

void PartitionLog::note_append(const Result<AppendResult>& appended) {
  if (!appended) return append_failed(appended.error());
  if (appended->needs_open) return open_files({});
  if (std::exchange(lacks_disk_space_, false) && host_.on_room) host_.on_room(identity_.id);
  if (appended->rolled) flush();
  if (appended->duplicate) return;
  uncommitted_.add(appended->bytes);
  if (appended->bytes > 0 && host_.lost_time) host_.lost_time->note_append();
  if (appended->bytes > 0) flush_within(options_.log.flush_ms);
}

void PartitionLog::append_failed(const Error& error) {
  if (log().fenced()) return report_broken(error);
  if (error.code != ErrorCode::kKafkaStorageError || log().shortage() != Shortage::kDiskSpace) return;
  if (!std::exchange(lacks_disk_space_, true))
    host_.logger.limited(io::Level::kWarn, "replication",
                         error.message + "; appends fail with KAFKA_STORAGE_ERROR until space is freed");
  if (host_.on_no_room) host_.on_no_room(identity_.id, error);
}

bool PartitionLog::claim_space(io::SpaceUse use) {
  if (!host_.reserves || !has_log() || host_.reserves->admits(log().directory(), use)) return true;
  if (topic_traits(identity_.topic).frees_space) return true;
  lacks_disk_space_ = true;
  return false;
}

ports::EpochStarts PartitionLog::epoch_starts() const {
  ports::EpochStarts starts;
  for (const EpochEntry& entry : log().leader_epochs().entries())
    starts.push_back({entry.start, entry.epoch});
  return starts;
}

bool PartitionLog::lacks_history() const {
  return log().is_remote(log().log_start()) && !log().leader_epochs().epoch_for_offset(log().log_start());
}

std::optional<Offset> PartitionLog::uploaded_end(Offset from) const {
  if (!options_.log.tiered() || !host_.remote_logs) return from;
  const auto end = host_.remote_logs->covered_end(identity_.id, epoch_starts(), from);
  return end ? std::optional(std::min(*end, log().log_end())) : std::nullopt;
}

void PartitionLog::on_upload_request(Offset last) {
  requested_upload_ = std::max(requested_upload_, last);
  note_tier_event();
}

void PartitionLog::report_broken(const Error& error) const {
  if (host_.on_broken) host_.on_broken(identity_.id, error);
}

}  // namespace moldau
