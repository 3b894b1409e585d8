#include "cli/run/temporary_folder.h"

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/escape.h"
#include "cli/playground/folder.h"
#include "cli/playground/sockets.h"
#include "io/posix/kept_file.h"

namespace moldau::cli::test_run {
namespace {

[[noreturn]] void delete_when_unused(const std::string& path, int pipe) {
  ::setsid();  // test runners kill whole process groups
  for (char byte = 0; ::read(pipe, &byte, 1) > 0;) {
  }
  for (int node = 1; node <= playground::kNodeCount; ++node)
    io::remove_kept_file(playground::node_folder(path, node) + "/data");
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error)
    (void)std::fprintf(stderr, "moldau run: cannot delete %s: %s\n", escape_controls(path).c_str(),
                       error.message().c_str());
  ::_exit(0);
}

}  // namespace

TemporaryFolder::~TemporaryFolder() {
  release();
  if (deleter_ > 0) ::waitpid(deleter_, nullptr, 0);
}

Status TemporaryFolder::create(bool keep) {
  const char* given = std::getenv("TMPDIR");
  TRY_ASSIGN(parent_, playground::resolve_folder(given && *given ? given : "/tmp"));
  TRY(check_space());
  path_ = parent_ + "/moldau-run-XXXXXX";
  sigset_t all, before;
  sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, &before);  // the deleter keeps them blocked
  Status created;
  if (!::mkdtemp(path_.data())) {
    created = playground::errno_error("set TMPDIR to another folder: cannot write in " + parent_);
  } else if (!keep) {
    created = start_deleter();
    if (!created) ::rmdir(path_.c_str());
  }
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return created;
}

Status TemporaryFolder::check_space() const {
  constexpr uint64_t kMinFreeBytes = 1U << 20U, kMinFreeFiles = 100;
  struct statvfs disk {};
  if (::statvfs(parent_.c_str(), &disk) != 0) return {};  // creating the folder reports the cause
  // A total of 0 means no limit, as for the inodes of btrfs.
  const uint64_t free_bytes = disk.f_bavail * disk.f_frsize;
  const bool lacks_bytes = disk.f_blocks > 0 && free_bytes < kMinFreeBytes;
  const bool lacks_files = disk.f_files > 0 && disk.f_favail < kMinFreeFiles;
  if (!lacks_bytes && !lacks_files) return {};
  return fail(
      ErrorCode::kKafkaStorageError,
      fmt::format("the temporary directory {} is full: {} {} are free. Free space there, or set TMPDIR "
                  "to another folder",
                  parent_, lacks_bytes ? free_bytes : disk.f_favail, lacks_bytes ? "bytes" : "inodes"));
}

Status TemporaryFolder::start_deleter() {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) return playground::errno_error("cannot make a pipe");
  const io::Descriptor reader(ends[0]);
  in_use_ = io::Descriptor(ends[1]);
  deleter_ = ::fork();
  if (deleter_ < 0) return playground::errno_error("cannot start a process");
  if (deleter_ > 0) return {};
  release();
  delete_when_unused(path_, reader.get());
}

}  // namespace moldau::cli::test_run
