// RemovedReader: reads files of removed batches of one partition, in the order of their epochs and offsets. Blocking.
// Its memory is one batch, and a few numbers for each file, damaged place and transaction that was not committed.
//
// Invariants
//   NoGuessedOutcome  a marker decides a transaction only if the files have every offset in between
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "io/file_system.h"
#include "log/removed/batch_salvage.h"
#include "log/state/batch_frame.h"

namespace moldau {

enum class RemovedKind : uint8_t {
  kCommitted,  // in no transaction, or in a committed one
  kAborted,
  kUndecided,  // the files lack the transaction's marker
  kControl,
  kRepeated,  // the previous file has it too, because a crash has interrupted the removal
};

class RemovedReader {
 public:
  struct File {
    std::string path;
    int64_t bytes = 0;
    int64_t damaged_bytes = 0;  // they are part of no batch with a valid checksum
    std::vector<SalvagedRange> ranges;
    BatchFrame first;  // if there are ranges
  };
  struct Batch {
    size_t file = 0;  // in files()
    BatchFrame frame;
    Bytes bytes;
    RemovedKind kind = RemovedKind::kCommitted;
  };
  using Each = std::function<bool(const Batch&)>;  // false: stop

  explicit RemovedReader(io::FileSystem& files) : disk_(files) {}

  Status add(const std::string& path);
  // Reads the added files twice: for the markers, and for `each`.
  Status read(const Each& each);
  const std::vector<File>& files() const { return files_; }  // read() sorts them

 private:
  using Position = int64_t;  // counts the batches of all files
  struct Uncommitted {
    Position end;
    RemovedKind kind;
  };
  Status walk(const Each& each);
  Status find_uncommitted();
  RemovedKind kind_of(Bytes batch, Position position) const;

  io::FileSystem& disk_;
  std::vector<File> files_;
  std::map<std::pair<ProducerId, Position>, Uncommitted> uncommitted_;  // by their first batch
};

}  // namespace moldau
