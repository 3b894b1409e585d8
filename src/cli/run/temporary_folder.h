// TemporaryFolder: a folder in $TMPDIR that is deleted even if this process is killed.
//
// Another process deletes it once nobody has a certain pipe open. Children inherit that pipe, so no node writes afterwards.
// Create it while this process has one thread, and before it opens sockets.
#pragma once
#include <string>

#include "base/result.h"
#include "io/posix/descriptor.h"

namespace moldau::cli::test_run {

class TemporaryFolder {
 public:
  TemporaryFolder() = default;
  ~TemporaryFolder();  // waits for the deletion, so the children must have ended
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  Status create(bool keep);
  // Fails if the folder's file system has no space or no inodes left for a node.
  Status check_space() const;
  // The deletion no longer waits for the calling process, or for the children that it starts from now on.
  void release() { in_use_ = {}; }
  const std::string& path() const { return path_; }

 private:
  Status start_deleter();

  std::string parent_, path_;
  io::Descriptor in_use_;
  int deleter_ = 0;
};

}  // namespace moldau::cli::test_run
