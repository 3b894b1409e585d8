// ManifestFile: keeps a log's manifest and its mark on the disk. The works of one log share it, and may edit it at the same time.
//
// Invariants
//   MarkedMeansCurrent  the mark exists only while the manifest keeps LagsButNeverLies. If a full disk refuses a write, the mark is
//                       durably removed, and the next write that succeeds creates it again
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "io/sync_group.h"
#include "log/manifest/manifest_format.h"

namespace moldau {

enum class ManifestScope : uint8_t {
  kEverything,
  kOnlyDamage,  // for the metadata log, whose owner edits the segments itself. It gets no mark
};

enum class ManifestWrite : uint8_t {
  kSynced,    // unless only epochs without records are added
  kRequired,  // and a full disk is an error
};

using ManifestEdit = std::function<void(LogManifest&)>;

class ManifestFile {
 public:
  ManifestFile(io::FileSystem& files, std::string directory, ManifestScope scope)
      : files_(files), directory_(std::move(directory)), scope_(scope) {}

  // ---- only while no work of the log runs

  enum class Found : uint8_t { kCurrent, kUnmarked, kDamaged };
  // Blocking. `names` are the directory's files. Unless the manifest is current, only its damage is kept.
  io::IoResult<Found> load(const std::set<std::string>& names);
  const LogManifest& content() const { return slot_.manifest; }
  const std::optional<ManifestMark>& mark() const { return mark_; }
  bool is_mark(std::string_view name) const { return mark_ && parse_manifest_mark_name(name) == mark_; }
  void set_directory(const std::string& directory) { directory_ = directory; }

  // ---- any thread

  // Blocking. After an error the edit is kept, and the next call writes it.
  // With `shared` syncs, move_mark() must follow in the group's next run.
  io::IoStatus apply(const ManifestEdit& edit, ManifestWrite how = ManifestWrite::kSynced,
                     io::SyncGroup* shared = nullptr);
  io::IoStatus move_mark(io::SyncGroup& shared);
  // No restart finds a lower one in the manifest.
  Offset log_start() const { return Offset(log_start_); }

  // An edit that sets the state, unless that of a later call was applied first.
  ManifestEdit set_state(ListedState state);

 private:
  // `syncs` is null for a write that may lag.
  io::IoStatus write(io::SyncGroup* syncs);
  io::IoResult<bool> overwrite_slot(const std::string& bytes, io::SyncGroup* syncs);
  io::IoStatus create_file(const std::string& bytes, bool synced);
  io::IoStatus follow_with_mark(io::SyncGroup* syncs);
  io::IoStatus update_mark(io::SyncGroup* syncs);
  io::IoStatus remove_mark();
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }

  io::FileSystem& files_;
  std::string directory_;
  const ManifestScope scope_;
  std::atomic<int64_t> log_start_{0};
  std::atomic<uint64_t> states_taken_{0};
  std::mutex mutex_;  // held during disk calls, so no lane takes it
  uint64_t state_applied_ = 0;
  ManifestSlot slot_;
  int64_t slot_bytes_ = 0;  // 0: there is no file
  std::optional<ManifestMark> mark_;
  bool unwritten_ = false;
  bool awaits_group_ = false;  // the last write is durable only when the run of its SyncGroup has ended
};

// The log's state at one moment, on its way from the lane to the manifest.
struct ManifestUpdate {
  // Blocking. Sets the state, then applies the edit.
  io::IoStatus write(const ManifestEdit& edit = {}, ManifestWrite how = ManifestWrite::kSynced,
                     io::SyncGroup* shared = nullptr) const;

  std::shared_ptr<ManifestFile> file;
  ManifestEdit set_state;
};

// Blocking. The topic id in a current manifest, if that differs from `assumed`.
io::IoResult<std::optional<Uuid>> corrected_topic_id(io::FileSystem& files, const std::string& directory,
                                                     std::optional<Uuid> assumed);

}  // namespace moldau
