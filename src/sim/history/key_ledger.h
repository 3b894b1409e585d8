// KeyLedger: the writes to one compacted partition, and the rules for what a read_committed consumer may find there.
//
//   aborted read   a record is visible although no commit of its transaction was requested
//   deleted read   a key's last record is older than an acknowledged tombstone
//   lost key       a key's last acknowledged value is missing, and no later write has replaced it
//
// Each key has one producer, which sends one write at a time. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/history/ledger_fault.h"

namespace moldau::sim {

class KeyLedger {
 public:
  using Fault = LedgerFault;
  // For each key that has a record, the number of its last write; nullopt for a tombstone.
  using Table = std::map<std::string, std::optional<size_t>>;

  // Returns the write's number, which is also its record's value.
  size_t add_write(std::string key, bool is_tombstone);
  void on_appended(size_t write, int64_t offset) { writes_.at(write).offset = offset; }
  void on_commit_requested(size_t write) { writes_.at(write).may_be_visible = true; }
  void on_committed(size_t write) { last_committed_[writes_.at(write).key] = write; }

  std::optional<Fault> check_read(size_t write) const;
  // After all writes have ended. `table` has the records from `log_start` to the log's end.
  std::optional<Fault> check_table(const Table& table, int64_t log_start) const;
  bool lacks_tombstone(const Table& table, int64_t log_start) const;

 private:
  struct Write {
    std::string key;
    bool is_tombstone = false;
    bool may_be_visible = false;
    int64_t offset = -1;
  };

  bool may_be_deleted(size_t write) const;

  std::vector<Write> writes_;
  std::map<std::string, size_t> last_committed_;
};

}  // namespace moldau::sim
