#include "cli/playground/fault_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/mman.h>

#include <cerrno>

#include "cli/playground/sockets.h"

namespace moldau::cli::playground {
namespace {

using ports::FaultTable;

std::string fault_path(const std::string& folder) {
  return folder + "/faults";
}

// The file is sparse. On a full disk, a write to the mapping of a hole would be a SIGBUS.
Status allocate_rules(const io::Descriptor& file, size_t rules, const std::string& path) {
  const size_t bytes = sizeof(FaultTable) - ((FaultTable::kMaxRules - rules) * sizeof(FaultTable::Entry));
  errno = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes));
  if (errno != 0) return errno_error(path);
  return {};
}

}  // namespace

Status create_fault_file(const std::string& folder) {
  const std::string path = fault_path(folder);
  const io::Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file || ::ftruncate(file.get(), sizeof(FaultTable)) != 0) return errno_error(path);
  TRY(allocate_rules(file, 0, path));
  TRY_ASSIGN(FaultTable* const table, map_fault_file(folder));
  table->supervisor = ::getpid();
  return {};
}

Result<FaultTable*> map_fault_file(const std::string& folder) {
  const std::string path = fault_path(folder);
  const io::Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file) return errno_error(path);
  if (std::cmp_not_equal(::lseek(file.get(), 0, SEEK_END), sizeof(FaultTable)))
    return fail(ErrorCode::kCorruptMessage, path + " cannot be read; is the playground of another release?");
  void* memory = ::mmap(nullptr, sizeof(FaultTable), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (memory == MAP_FAILED) return errno_error(path);
  return static_cast<FaultTable*>(memory);
}

Result<FaultTable*> map_parents_fault_file(const std::string& folder) {
  auto table = map_fault_file(folder);
  if (table && (*table)->supervisor == ::getppid()) return table;
  return invalid_config("only `moldau run` and `moldau playground` can start a node that fails on request");
}

Result<size_t> add_fault_rule(const std::string& folder, const ports::FaultRule& rule) {
  TRY_ASSIGN(FaultTable* const table, map_fault_file(folder));
  const std::string path = fault_path(folder);
  const io::Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file || ::flock(file.get(), LOCK_EX) != 0) return errno_error(path);  // among commands
  const size_t index = table->size;
  if (index == FaultTable::kMaxRules)
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("these nodes have had {} rules, which is the limit; start new ones", index));
  TRY(allocate_rules(file, index + 1, path));
  table->room.at(index).rule = rule;
  return ++table->size;
}

}  // namespace moldau::cli::playground
