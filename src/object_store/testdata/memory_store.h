// MemoryStore: an ObjectStore for unit tests. A call takes effect and responds after `delay`.
#pragma once
#include <algorithm>
#include <map>
#include <optional>

#include "ports/object_store.h"

namespace moldau::object_store {

using ports::StoreError;
using ports::StoreResult;
using ports::StoreStatus;

class MemoryStore : public ports::ObjectStore {
 public:
  explicit MemoryStore(io::Lane& lane) : lane_(lane) {}

  std::map<std::string, std::string> objects;
  std::vector<Upload> uploads;
  std::vector<std::string> calls;     // "put KEY", "get KEY", "remove KEY", "purge KEY", "list PREFIX", ...
  std::optional<StoreError> failure;  // of every call, while it is set
  Duration delay{};

  Call put(Put request, Done<void> done) override {
    return later<void>("put " + request.key, std::move(done), [this, request]() mutable -> StoreStatus {
      if (const io::FileRange& range = request.file; range.file) {
        const Buffer buffer = Buffer::allocate(static_cast<size_t>(range.length));
        if (range.file->read_at(range.position, buffer.span()) != buffer.size()) return file_failure();
        request.bytes = as_text(buffer);
      }
      if (request.inspect && !request.inspect(as_bytes(request.bytes))) return file_failure();
      if (request.pace) request.pace(std::ssize(request.bytes), [] {});
      objects[request.key] = request.bytes;
      return {};
    });
  }
  Call get(Get request, Done<Content> done) override {
    return later<Content>("get " + request.key, std::move(done), [this, request]() -> StoreResult<Content> {
      const auto found = objects.find(request.key);
      if (found == objects.end())
        return std::unexpected(StoreError{StoreError::Cause::kNotFound, request.key + " does not exist"});
      const std::string& all = found->second;
      const std::string bytes = all.substr(std::min(all.size(), static_cast<size_t>(request.position)),
                                           static_cast<size_t>(request.length));
      if (request.pace) request.pace(std::ssize(bytes), [] {});
      return Content{bytes, std::ssize(all)};
    });
  }
  Call remove(std::string key, Done<void> done) override {
    return later<void>("remove " + key, std::move(done), [this, key] {
      objects.erase(key);
      return StoreStatus();
    });
  }
  Call list(List request, Done<Page> done) override {
    return later<Page>("list " + request.prefix, std::move(done), [this, request] {
      Page page;
      std::string last = request.token;
      for (const auto& [key, bytes] : objects) {
        const size_t slash = request.delimited ? key.find('/', request.prefix.size()) : std::string::npos;
        const std::string name = slash == std::string::npos ? key : key.substr(0, slash + 1);
        if (!key.starts_with(request.prefix) || name <= last) continue;
        if (std::ssize(page.objects) + std::ssize(page.prefixes) == request.limit) {
          page.next = last;
          break;
        }
        if (slash == std::string::npos)
          page.objects.push_back({key, std::ssize(bytes), 0});
        else
          page.prefixes.push_back(name);
        last = name;
      }
      return page;
    });
  }
  Call list_uploads(std::string key, Done<std::vector<Upload>> done) override {
    return later<std::vector<Upload>>("list_uploads " + key, std::move(done), [this, key] {
      auto found = uploads;
      std::erase_if(found, [&](const Upload& upload) { return upload.key != key; });
      return found;
    });
  }
  Call abort_upload(Upload upload, Done<void> done) override {
    return later<void>("abort_upload " + upload.key, std::move(done), [this, upload] {
      std::erase_if(uploads, [&](const Upload& other) { return other.id == upload.id; });
      return StoreStatus();
    });
  }
  Call purge(std::string key, Done<void> done) override {
    return later<void>("purge " + key, std::move(done), [this, key] {
      std::erase_if(uploads, [&](const Upload& upload) { return upload.key == key; });
      objects.erase(key);
      return StoreStatus();
    });
  }

 private:
  static std::unexpected<StoreError> file_failure() {
    return std::unexpected(StoreError{StoreError::Cause::kLocalFile, "the local file failed"});
  }
  template <class T>
  Call later(std::string call, Done<T> done, std::function<StoreResult<T>()> work) {
    calls.push_back(std::move(call));
    return std::make_shared<io::Timer>(
        lane_.after(delay, [this, done = std::move(done), work = std::move(work)]() mutable {
          done(failure ? StoreResult<T>(std::unexpect, *failure) : work());
        }));
  }

  io::Lane& lane_;
};

}  // namespace moldau::object_store
