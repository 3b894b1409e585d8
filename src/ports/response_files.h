// ResponseFiles: counts the segment files that fetch responses keep open until they are sent. The logs' file cache can't close
// these files. One for a node; any lane may use it.
#pragma once
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "io/file_system.h"

namespace moldau::ports {

class ResponseFiles : public std::enable_shared_from_this<ResponseFiles> {
 public:
  explicit ResponseFiles(int64_t limit) : limit_(limit) {}

  // Lanes check and count without a lock, so each lane may exceed the limit by one.
  bool has_room() const { return open_.load(std::memory_order_relaxed) < limit_; }
  // The same file, counted until the last copy of the result is gone.
  std::shared_ptr<const io::File> count(std::shared_ptr<const io::File> file) {
    const io::File* raw = file.get();
    return {std::make_shared<Counted>(shared_from_this(), std::move(file)), raw};
  }

 private:
  class Counted {
   public:
    Counted(std::shared_ptr<ResponseFiles> files, std::shared_ptr<const io::File> file)
        : files_(std::move(files)), file_(std::move(file)) {
      files_->open_.fetch_add(1, std::memory_order_relaxed);
    }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
    ~Counted() { files_->open_.fetch_sub(1, std::memory_order_relaxed); }

   private:
    std::shared_ptr<ResponseFiles> files_;
    std::shared_ptr<const io::File> file_;
  };

  const int64_t limit_;
  std::atomic<int64_t> open_ = 0;
};

}  // namespace moldau::ports
