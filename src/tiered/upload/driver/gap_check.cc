#include "tiered/upload/driver/gap_check.h"

#include <fmt/format.h>

#include <utility>

#include "tiered/object_layout.h"

namespace moldau::tiered {

GapCheck::GapCheck(UploadContext& context, const NamedPartition& partition, const SegmentTable& table,
                   const LeaderView& view, Offset end, Catalog::Done done)
    : context_(context),
      folder_(partition_key_prefix(context.options.key_prefix, partition)),
      start_(view.log_start),
      end_(end),
      done_(std::move(done)) {
  table.for_each_finished(Offset(0), [this](const RemoteSegment& segment) {
    if (segment.start_offset < end_) unwanted_.insert(segment.id);
    return true;
  });
  table.for_each_unfinished([&](const RemoteSegment& segment) {
    // The catalog may have lost the COPY_SEGMENT_FINISHED of any other attempt.
    if (segment.state == SegmentState::kDeleteStarted || segment.end_offset < start_ ||
        !segment.is_within(view.epochs, view.log_end))
      unwanted_.insert(segment.id);
  });
  slot_ = context_.note_slots.take([this] { list({}); });
}

void GapCheck::list(std::string token) {
  call_ = context_.store.list(
      {folder_, std::move(token)}, [this](const ports::StoreResult<ports::ObjectStore::Page>& page) {
        page ? on_page(*page) : finish(fail(ErrorCode::kKafkaStorageError, page.error().message));
      });
}

// Keys come in the order of their offsets.
void GapCheck::on_page(const ports::ObjectStore::Page& page) {
  for (const ports::ObjectStore::Object& object : page.objects) {
    const std::optional<ParsedObjectKey> key = parse_object_key(context_.options.key_prefix, object.key);
    if (!key || key->kind != ObjectKind::kManifest) continue;
    if (key->start_offset >= end_) return finish({});
    if (unwanted_.contains(key->segment_id)) continue;
    return finish(
        fail(ErrorCode::kInvalidRecord,
             fmt::format("__remote_log_metadata lacks the offsets {} to {}, but the store has {}. Restore "
                         "the topic into a new cluster, or delete the records below offset {}",
                         start_.value, end_.value - 1, object.key, end_.value)));
  }
  page.next.empty() ? finish({}) : list(page.next);
}

void GapCheck::finish(const Status& status) {
  std::exchange(done_, nullptr)(status);
}

}  // namespace moldau::tiered
