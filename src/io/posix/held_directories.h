// HeldDirectories: the log directories whose lock this process holds. Any thread may call it.
//
// Invariant
//   SameDirectory  a path is used only while it leads into the directory that was locked. A disk that is mounted there later has
//                  other files under the same names
#pragma once
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/io_error.h"

namespace moldau::io {

class HeldDirectories {
 public:
  struct Held;

  // It is held while the result lives. Null if the directory cannot be examined.
  std::shared_ptr<const Held> hold(const std::string& directory);
  // Blocking.
  IoStatus check(const std::string& path) const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<const Held>> held_;
};

}  // namespace moldau::io
