// ObjectDirectory: the blocking file calls of the directory store. An object is the file ROOT/KEY.
//
// Invariants
//   whole objects  A file is written and synced in ROOT/.moldau-uploads, and then renamed.
//   mounted root   The first put creates that folder. Once this node has seen it, a root without it fails every call.
//                  An empty root never proves that an object is absent.
// Owner: any threads of the pool, at the same time.
#pragma once
#include <atomic>

#include "object_store/directory_store.h"
#include "object_store/operation.h"

namespace moldau::object_store {

class ObjectDirectory {
 public:
  ObjectDirectory(io::FileSystem& files, DirectoryOptions options);

  static std::string upload_id(std::string_view key, uint64_t random);
  StoreResult<std::shared_ptr<io::File>> begin(const ObjectStore::Upload& upload);
  StoreStatus complete(const ObjectStore::Upload& upload);  // its file is synced
  StoreStatus abort(const ObjectStore::Upload& upload);
  StoreResult<std::vector<ObjectStore::Upload>> uploads(const std::string& key);

  StoreResult<std::shared_ptr<io::File>> open(const std::string& key);
  StoreStatus remove(const std::string& key);
  StoreResult<ObjectStore::Page> list(const ObjectStore::List& request);

 private:
  StoreResult<bool> check_root();  // whether it has the folder for uploads
  StoreStatus confirm_absence();
  void remove_stale_uploads(WallMs now_ms);
  StoreStatus walk(const std::string& folder, const ObjectStore::List& request, ObjectStore::Page& page);
  std::string path_of(std::string_view key) const;

  io::FileSystem& files_;
  const DirectoryOptions options_;
  const std::string uploads_;
  std::atomic<bool> in_use_ = false, witnessed_ = false, tidied_ = false;
};

StoreError directory_error(const io::IoError& error);

template <class T>
StoreResult<T> in_directory(io::IoResult<T> result) {
  if (!result) return std::unexpected(directory_error(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

}  // namespace moldau::object_store
