// ObjectStore: a bucket, or a directory that acts as one.
//
// Invariants
//   whole objects   An object is visible completely or not at all. It is durable when its put succeeds.
//   certain absence kNotFound means that the store works and has no such object. A missing bucket or root is kNoBucket.
//   bounded time    A store retries transient failures a few times. Every call ends, unless its Pace or a disk stalls.
// A put that failed or was cancelled may still create its object, or leave an upload for list_uploads().
// Owner: one lane, where all calls and callbacks run. `done` runs once, never from inside the call.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/file_system.h"
#include "io/lane.h"

namespace moldau::ports {

struct StoreError {
  enum class Cause {
    kNotFound,
    kNoBucket,     // or the root directory is missing or not mounted
    kCredentials,  // there are none, or the store rejects them
    kPermission,
    kRegion,
    kClock,        // this machine's time is too far from the store's
    kCertificate,  // or another TLS failure
    kUnreachable,  // no connection, or it broke
    kTimeout,
    kUnavailable,  // the store is overloaded or has an internal error
    kNoSpace,      // in the store
    kBadResponse,
    kRejected,   // any other refusal, such as of an invalid key
    kLocalFile,  // the caller's file could not be read
  };
  Cause cause = Cause::kUnavailable;
  std::string message;  // names the operation, the key and the reason; contains no credentials
};
template <class T>
using StoreResult = std::expected<T, StoreError>;
using StoreStatus = StoreResult<void>;

class ObjectStore {
 public:
  // Destroying it cancels the call, also from a callback. It may outlive the store.
  using Call = std::shared_ptr<void>;
  template <class T>
  using Done = std::move_only_function<void(StoreResult<T>)>;
  // Called for each piece of at most 1 MiB. The transfer continues when `resume` runs, at once or later. May be empty.
  using Pace = std::function<void(int64_t bytes, io::Task resume)>;

  struct Put {
    std::string key;
    std::string bytes{};  // the content, unless `file` has a file
    io::FileRange file{};
    Pace pace{};
    // Gets the content once, in order and in pieces, in the pool, possibly after a cancellation. An error fails the put with
    // kLocalFile before the object exists. May be empty.
    std::function<Status(Bytes)> inspect{};
  };

  struct Get {
    std::string key;
    int64_t position = 0;
    int64_t length = 64 << 20;  // above 0; fewer bytes come only at the end of the object, and none behind it
    Pace pace{};
    std::string buffer = {};  // empty; the store may use its memory for the content
  };
  struct Content {
    std::string bytes;
    int64_t object_size = -1;  // may be -1 if there are no bytes
  };

  struct List {
    std::string prefix;
    std::string token{};     // Page::next of the previous page
    bool delimited = false;  // keys with a / behind the prefix are grouped into Page::prefixes
    int limit = 1000;
  };
  struct Object {
    std::string key;
    int64_t size = 0;
    WallMs modified_ms = 0;
  };
  struct Page {
    std::vector<Object> objects;
    std::vector<std::string> prefixes;  // each begins with List::prefix and ends with /
    std::string next;                   // empty on the last page; earlier pages may have no entries
  };

  struct Upload {  // an unfinished multipart upload, or a temporary file
    std::string key;
    std::string id;
    WallMs started_ms = 0;
  };

  virtual ~ObjectStore() = default;
  [[nodiscard]] virtual Call put(Put request, Done<void> done) = 0;
  [[nodiscard]] virtual Call get(Get request, Done<Content> done) = 0;
  [[nodiscard]] virtual Call remove(std::string key,
                                    Done<void> done) = 0;  // succeeds if there is no such object
  [[nodiscard]] virtual Call list(List request, Done<Page> done) = 0;
  // The unfinished uploads of exactly this key. MinIO cannot list them by prefix.
  [[nodiscard]] virtual Call list_uploads(std::string key, Done<std::vector<Upload>> done) = 0;
  [[nodiscard]] virtual Call abort_upload(Upload upload, Done<void> done) = 0;  // succeeds if it is gone
  // Aborts the key's unfinished uploads, then removes its object. Use it for a key whose put may not have succeeded.
  [[nodiscard]] virtual Call purge(std::string key, Done<void> done) = 0;
  // The error of a call that has timed out and is being repeated, unless the store has responded since. Otherwise empty.
  virtual std::string stall() const { return {}; }
};

}  // namespace moldau::ports
