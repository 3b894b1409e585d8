#include "log/parts/manifest_file.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace moldau {

namespace {

constexpr size_t kMinSlotBytes = 2048;  // both fit one block
constexpr int64_t kMaxManifestBytes = int64_t{1} << 31;

template <class T>
bool has_error(const io::IoResult<T>& result, io::IoError::Kind kind) {
  return !result && result.error().kind == kind;
}

// Leaves room to grow, so that a full disk does not matter.
int64_t slot_bytes_for(const std::string& content) {
  return static_cast<int64_t>(std::max(kMinSlotBytes, std::bit_ceil(content.size() + (content.size() / 4))));
}

io::IoResult<std::string> read_manifest_file(io::FileSystem& files, const std::string& directory) {
  auto content = files.read_whole(directory + "/" + std::string(kManifestFile), kMaxManifestBytes);
  if (has_error(content, io::IoError::Kind::kNotFound)) return std::string();
  return content;
}

}  // namespace

io::IoResult<ManifestFile::Found> ManifestFile::load(const std::set<std::string>& names) {
  std::optional<ManifestMark> mark;
  for (const std::string& name : names) mark = std::max(mark, parse_manifest_mark_name(name));
  if (names.contains(std::string(kManifestFile))) {
    TRY_ASSIGN(const std::string content, read_manifest_file(files_, directory_));
    slot_ = parse_manifest_file(content).value_or(ManifestSlot());
    slot_bytes_ = std::max<int64_t>(1, std::ssize(content) / 2);
  }
  if (!mark || slot_.sequence < mark->sequence || content().segments.empty() ||
      scope_ != ManifestScope::kEverything) {
    slot_.manifest = {.state = {.damage = content().state.damage}};
    if (!mark || mark->sequence == 0 || scope_ != ManifestScope::kEverything)
      return Found::kUnmarked;  // the first write is not synced
    // The mark stays, so that a start that fails does not hide the loss from the next one.
    mark_ = mark;
    slot_.sequence = std::max(slot_.sequence, mark->sequence);
    unwritten_ = true;
    return Found::kDamaged;
  }
  mark_ = mark;
  log_start_ = content().state.log_start.value;
  if (slot_.sequence == mark->sequence) return Found::kCurrent;
  // The last process may have died before its sync, or seen it fail.
  slot_.sequence -= slot_.unsynced == 0 ? 1 : 0;
  unwritten_ = true;
  TRY(apply([](LogManifest&) {}));
  return Found::kCurrent;
}

ManifestEdit ManifestFile::set_state(ListedState state) {
  return [this, number = ++states_taken_, state = std::move(state)](LogManifest& manifest) {
    if (number < state_applied_) return;
    state_applied_ = number;
    manifest.state = state;
  };
}

io::IoStatus ManifestFile::apply(const ManifestEdit& edit, ManifestWrite how, io::SyncGroup* shared) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(awaits_group_, false)) {  // that slot may not be durable, so it is written again
    --slot_.sequence;
    unwritten_ = true;
  }
  LogManifest& manifest = slot_.manifest;
  const LogManifest before = manifest;
  edit(manifest);
  manifest.unlist_deleted();
  if (scope_ == ManifestScope::kOnlyDamage) manifest = {.state = {.damage = manifest.state.damage}};
  if (manifest == before && !unwritten_) return {};

  // Without a first manifest, a start learns the same from the directory again.
  const bool is_first = slot_bytes_ == 0 && before.segments.empty() && manifest.state.damage.empty();
  const bool may_lag = is_first || (only_grows(before, manifest) && manifest.end == before.end);
  io::SyncGroup at_once(files_);
  io::SyncGroup* syncs = nullptr;
  if (unwritten_ || !may_lag) syncs = shared ? shared : &at_once;
  io::IoStatus done = write(syncs);
  // A mark that survived a power loss without its slot would show the manifest as an old copy.
  if (done && !awaits_group_) done = follow_with_mark(syncs);
  unwritten_ = !done;
  if (has_error(done, io::IoError::Kind::kNoSpace) && how != ManifestWrite::kRequired) done = remove_mark();
  if (has_error(done, io::IoError::Kind::kNotFound)) done = {};  // the log is being deleted
  if (done && !awaits_group_) log_start_ = manifest.state.log_start.value;
  return done;
}

io::IoStatus ManifestFile::move_mark(io::SyncGroup& shared) {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(awaits_group_, false)) return {};
  log_start_ = content().state.log_start.value;
  const io::IoStatus done = follow_with_mark(&shared);
  return has_error(done, io::IoError::Kind::kNotFound) ? io::IoStatus() : done;
}

io::IoStatus ManifestFile::write(io::SyncGroup* syncs) {
  const bool synced = syncs != nullptr;
  const int64_t sequence = slot_.sequence;
  slot_.sequence += synced ? 1 : 0;
  slot_.unsynced = synced ? 0 : slot_.unsynced + 1;
  const std::string bytes = format_manifest_slot(slot_);
  io::IoStatus done = [&]() -> io::IoStatus {
    // The file grows before it must, and shrinks late. Either may fail as long as the content fits.
    const int64_t wanted = slot_bytes_for(bytes);
    if (wanted > slot_bytes_ || wanted * 8 <= slot_bytes_) {
      io::IoStatus created = create_file(bytes, synced);
      if (!has_error(created, io::IoError::Kind::kNoSpace) || std::ssize(bytes) > slot_bytes_) return created;
    }
    TRY_ASSIGN(const bool overwritten, overwrite_slot(bytes, syncs));
    return overwritten ? io::IoStatus() : create_file(bytes, synced);
  }();
  if (!done) slot_.sequence = sequence;  // the next attempt takes the same slot
  return done;
}

// False: the file is not as it was left.
io::IoResult<bool> ManifestFile::overwrite_slot(const std::string& bytes, io::SyncGroup* syncs) {
  auto opened = files_.open(path(kManifestFile), io::OpenMode::kReadWrite);
  if (has_error(opened, io::IoError::Kind::kNotFound)) return false;
  TRY_ASSIGN(const auto file, std::move(opened));
  TRY_ASSIGN(const int64_t size, file->size());
  if (size != 2 * slot_bytes_) return false;
  TRY(file->write_at(slot_.index() * slot_bytes_, as_bytes(bytes)));
  if (syncs) TRY(syncs->add(*file));
  awaits_group_ = syncs && syncs->is_shared();
  return true;
}

io::IoStatus ManifestFile::create_file(const std::string& bytes, bool synced) {
  const int64_t slot_bytes = slot_bytes_for(bytes);
  std::string content = bytes;
  content.resize(static_cast<size_t>(slot_bytes));
  content += content;
  if (synced || slot_bytes_ > 0) {
    TRY(files_.replace(path(kManifestFile), as_bytes(content)));
  } else {
    TRY_ASSIGN(const auto file, files_.open(path(kManifestFile), io::OpenMode::kTruncate));
    TRY(file->write_at(0, as_bytes(content)));
  }
  slot_bytes_ = slot_bytes;
  return {};
}

io::IoStatus ManifestFile::follow_with_mark(io::SyncGroup* syncs) {
  if (content().segments.empty() || mark_ == ManifestMark::of(slot_)) return {};
  io::IoStatus done = update_mark(syncs);
  if (!has_error(done, io::IoError::Kind::kNoSpace)) return done;
  // An older mark is safe, unless it shows the active segment as closed.
  return mark_ && mark_->last_segment > content().segments.back().base ? remove_mark() : io::IoStatus();
}

io::IoStatus ManifestFile::update_mark(io::SyncGroup* syncs) {
  const ManifestMark mark = ManifestMark::of(slot_);
  const std::string wanted = path(manifest_mark_name(mark));
  // The old name may return after a power loss, unless it counts segments that are about to go.
  const bool may_lag = mark_ && mark_->sequence > 0 && mark_->first_segment == mark.first_segment &&
                       mark_->segments <= mark.segments;
  io::IoStatus renamed = mark_ ? files_.rename(path(manifest_mark_name(*mark_)), wanted) : io::IoStatus();
  if (!mark_ || has_error(renamed, io::IoError::Kind::kNotFound)) {
    TRY(files_.open(wanted, io::OpenMode::kCreate));
  } else if (!renamed) {
    return renamed;
  }
  mark_ = mark;
  return syncs && !may_lag ? syncs->add_directory(directory_) : io::IoStatus();
}

io::IoStatus ManifestFile::remove_mark() {
  if (!mark_) return {};
  TRY(files_.remove_all(path(manifest_mark_name(*mark_))));
  TRY(files_.sync_dir(directory_));
  mark_.reset();
  return {};
}

io::IoStatus ManifestUpdate::write(const ManifestEdit& edit, ManifestWrite how, io::SyncGroup* shared) const {
  return file->apply(
      [&](LogManifest& manifest) {
        set_state(manifest);
        if (edit) edit(manifest);
      },
      how, shared);
}

io::IoResult<std::optional<Uuid>> corrected_topic_id(io::FileSystem& files, const std::string& directory,
                                                     std::optional<Uuid> assumed) {
  TRY_ASSIGN(const std::string content, read_manifest_file(files, directory));
  const auto slot = parse_manifest_file(content);
  if (!slot || slot->manifest.topic_id == Uuid() || slot->manifest.topic_id == assumed) return std::nullopt;
  TRY_ASSIGN(const auto entries, files.list(directory));
  for (const io::DirectoryEntry& entry : entries)
    if (const auto mark = parse_manifest_mark_name(entry.name); mark && mark->sequence <= slot->sequence)
      return slot->manifest.topic_id;
  return std::nullopt;
}

}  // namespace moldau
