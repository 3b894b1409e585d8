#include "tiered/catalog/deletion_check.h"

#include <fmt/format.h>

#include <utility>

#include "tiered/object_layout.h"

namespace moldau::tiered {

DeletionCheck::DeletionCheck(ports::ObjectStore& store, std::string key_prefix, const SegmentTable& table,
                             const Gap& gap)
    : store_(store),
      key_prefix_(std::move(key_prefix)),
      folder_(partition_key_prefix(key_prefix_, gap.partition)),
      first_(gap.first),
      last_(gap.last) {
  table.for_each([&](const RemoteSegment& segment) {
    // If such an upload has a manifest, the catalog has lost its COPY_SEGMENT_FINISHED.
    const bool may_have_finished =
        segment.state == SegmentState::kCopyStarted && segment.end_offset >= first_ && gap.is_of_log(segment);
    if (segment.start_offset <= last_ && !may_have_finished) explained_.insert(segment.id);
  });
}

void DeletionCheck::start(Done done) {
  done_ = std::move(done);
  list({});
}

void DeletionCheck::list(std::string token) {
  call_ = store_.list(
      {folder_, std::move(token)}, [this](const ports::StoreResult<ports::ObjectStore::Page>& page) {
        page ? on_page(*page) : finish(fail(ErrorCode::kKafkaStorageError, page.error().message));
      });
}

// Keys come in the order of their offsets.
void DeletionCheck::on_page(const ports::ObjectStore::Page& page) {
  for (const ports::ObjectStore::Object& object : page.objects) {
    const std::optional<ParsedObjectKey> key = parse_object_key(key_prefix_, object.key);
    if (key && key->start_offset > last_) return finish({});
    if (!key || key->kind != ObjectKind::kManifest || explained_.contains(key->segment_id)) continue;
    const std::string offsets = first_ == last_
                                    ? fmt::format("offset {}", first_.value)
                                    : fmt::format("the offsets {} to {}", first_.value, last_.value);
    return finish(
        fail(ErrorCode::kInvalidRecord,
             fmt::format("__remote_log_metadata lacks {}, but the store has {}. Restore the topic into "
                         "a new cluster, or delete the records below offset {}",
                         offsets, object.key, last_.value + 1)));
  }
  page.next.empty() ? finish({}) : list(page.next);
}

void DeletionCheck::finish(const Status& status) {
  std::exchange(done_, nullptr)(status);
}

}  // namespace moldau::tiered
