#include "object_store/object_directory.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "base/quote.h"

namespace moldau::object_store {
namespace {

constexpr std::string_view kUploadsFolder = ".moldau-uploads";
constexpr int64_t kStaleUploadMs = 24 * 3600 * 1000;
constexpr int kMaxRenames = 8;
constexpr size_t kMaxFileNameBytes = 255;
constexpr std::string_view kNameContinues = "+more";
constexpr size_t kNameHeadBytes = kMaxFileNameBytes - kNameContinues.size();

bool is_missing(const auto& result) {
  return !result && result.error().kind == io::IoError::Kind::kNotFound;
}

std::string_view folder_of(std::string_view key) {
  return key.substr(0, key.contains('/') ? key.rfind('/') : 0);
}

// A name that is too long for a file system becomes HEAD+more/REST.
std::string split_long_names(std::string_view key) {
  std::string path;
  while (!key.empty()) {
    const size_t length = std::min(key.find('/'), key.size());
    const bool fits = length <= kMaxFileNameBytes;
    const std::string_view taken = key.substr(0, fits ? length + 1 : kNameHeadBytes);
    path += taken;
    if (!fits) path.append(kNameContinues).push_back('/');
    key.remove_prefix(taken.size());
  }
  return path;
}

// Undoes split_long_names(). A missing folder is empty.
StoreResult<std::vector<io::DirectoryEntry>> list_whole_names(io::FileSystem& files,
                                                              const std::string& path) {
  std::vector<io::DirectoryEntry> whole;
  auto listed = files.list(path);
  if (is_missing(listed)) return whole;
  TRY_ASSIGN(auto entries, in_directory(std::move(listed)));
  for (io::DirectoryEntry& entry : entries) {
    if (!entry.is_directory || entry.name.size() != kMaxFileNameBytes ||
        !entry.name.ends_with(kNameContinues)) {
      whole.push_back(std::move(entry));
      continue;
    }
    TRY_ASSIGN(const auto rests, list_whole_names(files, path + "/" + entry.name));
    for (const io::DirectoryEntry& rest : rests)
      whole.emplace_back(rest).name.insert(0, entry.name, 0, kNameHeadBytes);
  }
  return whole;
}

std::string upload_prefix(std::string_view key) {
  return fmt::format("{:08x}-", crc32c(as_bytes(key)));
}

StoreStatus check_key(std::string_view key) {
  const std::string path = fmt::format("/{}/", key);
  if (path.starts_with("//") || path.ends_with("//") || path.contains("/../") || path.contains("/./") ||
      key.contains('\0') || key.starts_with(kUploadsFolder))
    return store_failure(
        StoreError::Cause::kRejected,
        fmt::format("the key {} is not a path inside the store's root directory", quote(key)));
  return {};
}

}  // namespace

StoreError directory_error(const io::IoError& error) {
  switch (error.kind) {
    case io::IoError::Kind::kNoSpace: return {StoreError::Cause::kNoSpace, error.message};
    case io::IoError::Kind::kDenied: return {StoreError::Cause::kPermission, error.message};
    default: return {StoreError::Cause::kUnavailable, error.message};
  }
}

ObjectDirectory::ObjectDirectory(io::FileSystem& files, DirectoryOptions options)
    : files_(files), options_(std::move(options)), uploads_(path_of(kUploadsFolder)) {}

std::string ObjectDirectory::path_of(std::string_view key) const {
  return key.empty() ? options_.root : fmt::format("{}/{}", options_.root, split_long_names(key));
}

StoreResult<bool> ObjectDirectory::check_root() {
  // Read first: another thread may be creating the folder.
  const bool has_witness = !options_.witness.empty();
  if (!in_use_ && has_witness && files_.read_whole(options_.witness) == options_.root)
    in_use_ = witnessed_ = true;
  const bool was_in_use = in_use_;
  TRY_ASSIGN(const bool marked, in_directory(files_.exists(uploads_)));
  if (marked) {
    if (!was_in_use) TRY(in_directory(files_.sync_dir(options_.root)));
    in_use_ = true;
    // A full local disk must not stop uploads, so a failure only leaves this to the next call.
    if (has_witness && !witnessed_.exchange(true))
      witnessed_ = files_.replace(options_.witness, as_bytes(options_.root)).has_value();
    return true;
  }
  TRY_ASSIGN(const bool exists, in_directory(files_.exists(options_.root)));
  if (!exists)
    return store_failure(StoreError::Cause::kNoBucket,
                         fmt::format("the store's root directory {} does not exist", options_.root));
  if (!was_in_use) return false;
  return store_failure(StoreError::Cause::kNoBucket,
                       fmt::format("{} has disappeared, so the store may not be mounted. Mount it, or create "
                                   "that directory if the store was replaced on purpose",
                                   uploads_));
}

StoreStatus ObjectDirectory::confirm_absence() {
  TRY_ASSIGN(const bool marked, check_root());
  if (marked) return {};
  TRY_ASSIGN(const auto entries, in_directory(files_.list(options_.root)));
  if (!entries.empty()) return {};
  return store_failure(
      StoreError::Cause::kNoBucket,
      fmt::format("the store's root directory {} is empty, so it may not be mounted", options_.root));
}

std::string ObjectDirectory::upload_id(std::string_view key, uint64_t random) {
  return fmt::format("{}{:016x}", upload_prefix(key), random);
}

StoreResult<std::shared_ptr<io::File>> ObjectDirectory::begin(const ObjectStore::Upload& upload) {
  TRY(check_key(upload.key));
  TRY_ASSIGN(const bool marked, check_root());
  if (!marked) TRY(in_directory(files_.create_directories(uploads_)));
  if (!tidied_.exchange(true)) remove_stale_uploads(upload.started_ms);
  return in_directory(files_.open(uploads_ + "/" + upload.id, io::OpenMode::kTruncate));
}

// A crash may leave the upload of a key that is never purged.
void ObjectDirectory::remove_stale_uploads(WallMs now_ms) {
  const auto entries = files_.list(uploads_);
  if (!entries) return;
  for (const io::DirectoryEntry& entry : *entries) {
    const std::string path = uploads_ + "/" + entry.name;
    if (const auto status = files_.status(path);
        status && ms_between(status->modified_ms, now_ms) > kStaleUploadMs)
      (void)files_.remove(path);
  }
}

StoreStatus ObjectDirectory::complete(const ObjectStore::Upload& upload) {
  TRY(check_root());
  const std::string stored = split_long_names(upload.key);
  const std::string from = uploads_ + "/" + upload.id, to = path_of(stored);
  io::IoStatus moved = files_.rename(from, to);
  // Any node may remove an empty folder between these calls.
  for (int i = 0; i < kMaxRenames && is_missing(moved) && files_.exists(from).value_or(false); ++i) {
    moved = files_.create_directories(path_of(folder_of(stored)));
    if (moved) moved = files_.rename(from, to);
  }
  TRY(in_directory(moved));
  for (std::string_view name = stored; !name.empty(); name = folder_of(name))
    TRY(in_directory(files_.sync_dir(path_of(folder_of(name)))));
  return in_directory(files_.sync_dir(uploads_));
}

StoreStatus ObjectDirectory::abort(const ObjectStore::Upload& upload) {
  TRY(check_key(upload.id));
  const io::IoStatus removed = files_.remove(uploads_ + "/" + upload.id);
  return is_missing(removed) ? confirm_absence() : in_directory(removed);
}

StoreResult<std::vector<ObjectStore::Upload>> ObjectDirectory::uploads(const std::string& key) {
  std::vector<ObjectStore::Upload> found;
  TRY_ASSIGN(const bool marked, check_root());
  if (!marked) return found;
  TRY_ASSIGN(const auto entries, in_directory(files_.list(uploads_)));
  const std::string prefix = upload_prefix(key);
  for (const io::DirectoryEntry& entry : entries)
    if (entry.name.starts_with(prefix))
      found.push_back({key, entry.name,
                       files_.status(uploads_ + "/" + entry.name).value_or(io::FileStatus()).modified_ms});
  return found;
}

StoreResult<std::shared_ptr<io::File>> ObjectDirectory::open(const std::string& key) {
  TRY(check_key(key));
  TRY(check_root());
  auto file = files_.open(path_of(key), io::OpenMode::kRead);
  if (!is_missing(file)) return in_directory(std::move(file));
  TRY(confirm_absence());
  return store_failure(StoreError::Cause::kNotFound, file.error().message);
}

StoreStatus ObjectDirectory::remove(const std::string& key) {
  TRY(check_key(key));
  TRY_ASSIGN(const bool marked, check_root());
  if (!marked) {  // otherwise removing the last object would leave an empty root
    TRY(confirm_absence());
    (void)files_.create_directories(uploads_);
  }
  const std::string stored = split_long_names(key);
  const io::IoStatus removed = files_.remove(path_of(stored));
  TRY(is_missing(removed) ? confirm_absence() : in_directory(removed));
  // Removes the folders that are empty now, as Aiven's plugin does. The slash protects files and symbolic links.
  for (std::string_view folder = folder_of(stored); !folder.empty(); folder = folder_of(folder)) {
    if (files_.remove(path_of(folder) + "/")) continue;
    if (const io::IoStatus synced = files_.sync_dir(path_of(folder)); !is_missing(synced))
      return in_directory(synced);
  }
  return in_directory(files_.sync_dir(options_.root));
}

StoreResult<ObjectStore::Page> ObjectDirectory::list(const ObjectStore::List& request) {
  TRY(check_key(request.prefix + "*"));
  TRY(check_root());
  ObjectStore::Page page;
  TRY(walk(request.prefix.substr(0, request.prefix.rfind('/') + 1), request, page));
  TRY(check_root());
  return page;
}

// `folder` is empty or ends with a slash. A token is the first key of its page.
StoreStatus ObjectDirectory::walk(const std::string& folder, const ObjectStore::List& request,
                                  ObjectStore::Page& page) {
  TRY_ASSIGN(auto entries, list_whole_names(files_, path_of(folder_of(folder))));
  for (io::DirectoryEntry& entry : entries)
    if (entry.is_directory) entry.name += '/';
  std::ranges::sort(entries, {}, &io::DirectoryEntry::name);
  for (const io::DirectoryEntry& entry : entries) {
    const std::string key = folder + entry.name;
    if (!key.starts_with(request.prefix) || key.starts_with(kUploadsFolder) || key == "lost+found/") continue;
    if (key < request.token && !(entry.is_directory && request.token.starts_with(key))) continue;
    if (entry.is_directory && !request.delimited) {
      TRY(walk(key, request, page));
    } else if (std::ssize(page.objects) + std::ssize(page.prefixes) >= std::max(request.limit, 1)) {
      page.next = key;
    } else if (entry.is_directory) {
      page.prefixes.push_back(key);
    } else if (const auto status = files_.status(path_of(key)); !is_missing(status)) {
      TRY(in_directory(status));
      page.objects.push_back({key, status->size, status->modified_ms});
    }
    if (!page.next.empty()) break;
  }
  return {};
}

}  // namespace moldau::object_store
