#include "tiered/read/deletion_checks.h"

#include <fmt/format.h>

#include "tiered/object_layout.h"

namespace moldau::tiered {

void DeletionChecks::start(const NamedPartition& partition, const SegmentTable& table, Offset offset,
                           Done done) {
  constexpr size_t kMaxChecks = 32;
  if (checks_.size() >= kMaxChecks)
    return done(fail(ErrorCode::kReplicaNotAvailable, "other partitions are being checked"));
  std::set<Uuid> known;
  table.for_each([&](const RemoteSegment& segment) {
    const bool may_have_finished =
        segment.state == SegmentState::kCopyStarted && segment.end_offset >= offset;
    if (segment.start_offset <= offset && !may_have_finished) known.insert(segment.id);
  });
  checks_.push_front(
      {partition_key_prefix(key_prefix_, partition), offset, std::move(known), std::move(done)});
  list(checks_.begin(), {});
}

void DeletionChecks::list(Handle check, std::string token) {
  check->call = store_.list({check->folder, std::move(token)}, [this, check](const auto& page) {
    page ? on_page(check, *page) : finish(check, fail(ErrorCode::kKafkaStorageError, page.error().message));
  });
}

// Keys come in the order of their offsets.
void DeletionChecks::on_page(Handle check, const ports::ObjectStore::Page& page) {
  for (const auto& object : page.objects) {
    const auto key = parse_object_key(key_prefix_, object.key);
    if (key && key->start_offset > check->offset) return finish(check, {});
    if (key && key->kind == ObjectKind::kManifest && !check->known.contains(key->segment_id))
      return finish(check,
                    fail(ErrorCode::kInvalidRecord,
                         fmt::format("__remote_log_metadata lacks offset {}, but the store has {}. Restore "
                                     "the topic into a new cluster, or delete the records below offset {}",
                                     check->offset.value, object.key, check->offset.value + 1)));
  }
  page.next.empty() ? finish(check, {}) : list(check, page.next);
}

void DeletionChecks::finish(Handle check, const Status& status) {
  Done done = std::move(check->done);
  checks_.erase(check);
  done(status);
}

}  // namespace moldau::tiered
