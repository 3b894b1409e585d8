#include "cli/run/temporary_folder.h"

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
  TRY_ASSIGN(const std::string parent, playground::resolve_folder(given && *given ? given : "/tmp"));
  path_ = parent + "/moldau-run-XXXXXX";
  sigset_t all, before;
  sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, &before);  // the deleter keeps them blocked
  Status created;
  if (!::mkdtemp(path_.data())) {
    created = playground::errno_error("set TMPDIR to another folder: cannot write in " + parent);
  } else if (!keep) {
    created = start_deleter();
    if (!created) ::rmdir(path_.c_str());
  }
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return created;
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
