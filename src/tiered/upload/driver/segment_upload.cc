#include "tiered/upload/driver/segment_upload.h"

#include <utility>

#include "log/state/checkpoint_files.h"
#include "tiered/index_trailer.h"
#include "tiered/manifest.h"
#include "tiered/object_layout.h"
#include "tiered/upload/stream_check.h"

namespace moldau::tiered {

void withdraw_attempt(Catalog& catalog, const NamedPartition& name, RemoteSegment attempt) {
  attempt.state = SegmentState::kDeleteStarted;
  catalog.write(name, {attempt}, [&catalog, name, attempt](const Status& written) {
    // The mark had no effect if a sweep had ended that this broker's table did not show yet.
    const auto table = written ? catalog.table(name.id) : std::nullopt;
    if (table && !table->get(attempt.end_offset, attempt.id))
      catalog.write(name, {attempt}, [](const Status& /*written*/) {});
  });
}

SegmentUpload::SegmentUpload(UploadContext& context, const LeaderLog& log, const ClosedSegment& segment,
                             std::optional<Uuid> trial_id, LeaderLog::Done<void> done)
    : context_(context), log_(log), local_(segment), trial_id_(trial_id), done_(std::move(done)) {
  slot_ = context_.upload_slots.take([this] {
    ++context_.counters[log_.name().topic].copy_requests;
    log_.open(local_, lifetime_.guard([this](Result<ExportedSegment> files) {
      files ? start(*std::move(files)) : finish(std::unexpected(files.error()));
    }));
  });
}

LeaderLog::Done<void> SegmentUpload::then(Step next) {
  return lifetime_.guard([this, next](const Status& status) { status ? (this->*next)() : finish(status); });
}

void SegmentUpload::put(ports::ObjectStore::Put request, Step next) {
  call_ = context_.store.put(std::move(request), [this, next](const ports::StoreStatus& stored) {
    if (stored) return (this->*next)();
    store_failed_ = stored.error().cause != ports::StoreError::Cause::kLocalFile;
    may_have_manifest_ = next == &SegmentUpload::commit;
    finish(fail(ErrorCode::kKafkaStorageError, stored.error().message));
  });
}

void SegmentUpload::start(ExportedSegment files) {
  const Offset last = local_.end - int64_t{1};
  remote_ = {.id = trial_id_ ? *trial_id_ : context_.runtime.random().uuid(),
             .start_offset = local_.base,
             .end_offset = last,
             .max_timestamp = files.segment.newest_ms,
             .event_timestamp = context_.lane.clock().wall_ms(),
             .size_bytes = static_cast<int32_t>(local_.size),
             .broker = context_.self,
             .txn_index_empty = files.transaction_index.empty(),
             .epochs = epochs_between(files.epochs.entries(), local_.base, last)};
  if (!remote_.is_valid())
    return finish(fail(ErrorCode::kUnsupportedForMessageFormat, "its records have no leader epoch"));
  const std::string epochs = format_leader_epochs(files.epochs.entries());
  const std::array<std::string_view, kIndexKinds> indexes{
      files.offset_index, files.time_index, files.producer_snapshot, epochs, files.transaction_index};
  std::array<int64_t, kIndexKinds> sizes{};
  for (size_t i = 0; i < kIndexKinds; ++i) {
    sizes[i] = std::ssize(indexes[i]);
    indexes_ += indexes[i];
  }
  indexes_ += index_trailer(as_bytes(epochs), as_bytes(files.transaction_index));
  indexes_.shrink_to_fit();
  manifest_ = write_manifest(log_.name(), remote_, context_.options.chunk_bytes, sizes);
  if (const Status made = make_custom_metadata(); !made) return finish(made);
  records_ = std::move(files.records);
  if (!is_trial()) return context_.catalog.write(log_.name(), {remote_}, then(&SegmentUpload::put_records));
  // Otherwise the parts of failed trials would pile up.
  call_ =
      context_.store.purge(object_key(context_.options.key_prefix, log_.name(), remote_, ObjectKind::kLog),
                           [this](const ports::StoreStatus& /*purged*/) { put_records(); });
}

Status SegmentUpload::make_custom_metadata() {
  const config::TierOptions& options = context_.options;
  CustomMetadata fields;
  if (options.records_remote_size)
    fields.remote_size = local_.size + std::ssize(indexes_) + std::ssize(manifest_);
  if (options.records_object_prefix) fields.prefix = options.key_prefix;
  if (options.records_object_key) fields.key = segment_path(log_.name(), remote_);
  if (fields != CustomMetadata{}) custom_metadata_ = encode_custom_metadata(fields);
  if (std::ssize(custom_metadata_) <= options.max_custom_metadata_bytes) return {};
  return invalid_config("its custom metadata has " + std::to_string(custom_metadata_.size()) +
                        " bytes; raise remote.log.metadata.custom.metadata.max.bytes");
}

void SegmentUpload::put_records() {
  may_withdraw_ = !is_trial();
  LeaderEpochs epochs;
  for (const EpochEntry& entry : remote_.epochs) epochs.assign(entry.epoch, entry.start);
  const auto check = std::make_shared<StreamCheck>(local_.base, local_.end, local_.size, std::move(epochs));
  ports::ObjectStore::Put request;
  request.key = object_key(context_.options.key_prefix, log_.name(), remote_, ObjectKind::kLog);
  request.file = {std::move(records_), 0, local_.size};
  request.pace = lifetime_.guard([this](int64_t bytes, io::Task resume) {
    context_.quota.pace(bytes, lifetime_.guard(std::move(resume)));
  });
  request.inspect = [check](Bytes piece) { return check->add(piece); };
  put(std::move(request), &SegmentUpload::put_indexes);
}

void SegmentUpload::put_indexes() {
  put({object_key(context_.options.key_prefix, log_.name(), remote_, ObjectKind::kIndexes),
       std::move(indexes_)},
      &SegmentUpload::confirm);
}

// Before the manifest, because a restore trusts every segment that has one.
void SegmentUpload::confirm() {
  if (is_trial()) return finish({});
  log_.confirm(local_, then(&SegmentUpload::put_manifest));
}

void SegmentUpload::put_manifest() {
  put({object_key(context_.options.key_prefix, log_.name(), remote_, ObjectKind::kManifest),
       std::move(manifest_)},
      &SegmentUpload::commit);
}

void SegmentUpload::commit() {
  may_withdraw_ = false;  // FinishedStays
  remote_.state = SegmentState::kCopyFinished;
  remote_.custom_metadata = custom_metadata_;
  slot_.reset();
  auto on_written = [this, watch = lifetime_.watch(), &catalog = context_.catalog, name = log_.name(),
                     attempt = remote_](const Status& written) {
    // The objects may be newer than the sweep, and this broker may have lost the leadership since.
    const bool was_deleted = !written && written.error().code == ErrorCode::kInvalidRecord;
    if (was_deleted) withdraw_attempt(catalog, name, attempt);
    if (!watch.alive()) return;
    if (!written && !was_deleted && --commits_left_ > 0) return commit();
    finish(written);
  };
  context_.catalog.write(log_.name(), {remote_}, std::move(on_written));
}

void SegmentUpload::withdraw() {
  if (std::exchange(may_withdraw_, false)) withdraw_attempt(context_.catalog, log_.name(), remote_);
}

void SegmentUpload::finish(const Status& status) {
  std::exchange(done_, nullptr)(status);
}

}  // namespace moldau::tiered
