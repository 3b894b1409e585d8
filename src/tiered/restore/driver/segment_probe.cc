#include "tiered/restore/driver/segment_probe.h"

#include <utility>

#include "tiered/object_layout.h"
#include "tiered/restore/leader_note.h"

namespace moldau::tiered {
namespace {

struct SegmentProbe {
  ports::ObjectStore& store;
  std::vector<std::string> folders;
  ports::ObjectStore::Done<Presence> done;
  ports::ObjectStore::Call call{};

  void get(std::string key) {
    call = store.get({.key = std::move(key), .length = 1}, [this](const auto& manifest) {
      if (manifest) return finish(Presence::kPresent);
      if (manifest.error().cause == ports::StoreError::Cause::kNotFound) return list({});
      finish(std::unexpected(manifest.error()));
    });
  }

  void list(std::string token) {
    if (folders.empty()) return finish(Presence::kUnknown);
    call = store.list({.prefix = folders.back(), .token = std::move(token), .limit = 1},
                      [this](const auto& page) {
                        if (!page) return finish(std::unexpected(page.error()));
                        if (!page->objects.empty()) return finish(Presence::kGone);
                        if (page->next.empty()) folders.pop_back();
                        list(page->next);
                      });
  }

  void finish(const ports::StoreResult<Presence>& result) { std::exchange(done, nullptr)(result); }
};

}  // namespace

ports::ObjectStore::Call probe_segment(ports::ObjectStore& store, std::string_view prefix,
                                       const NamedPartition& partition, const RemoteSegment& segment,
                                       ports::ObjectStore::Done<Presence> done) {
  auto probe = std::make_shared<SegmentProbe>(
      SegmentProbe{store,
                   {partition_key_prefix(prefix, partition), leader_note_prefix(prefix, partition)},
                   std::move(done)});
  probe->get(object_key(prefix, partition, segment, ObjectKind::kManifest));
  return probe;
}

}  // namespace moldau::tiered
