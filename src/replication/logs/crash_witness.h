// CrashWitness: proves that a broker whose process crashed has lost no record, so that it registers as after a clean shutdown
// (KIP-966). It keeps the broker epoch and each log's extent in io::KeptMemory. See docs/internals/trusted-logs.md.
//
//   open: compare the files' sizes → register with claimed_epoch() → testify() for each replica → arm() once unfenced
//
// Invariants
//   armed means complete  the memory has a broker epoch only while every log of the broker has a slot
//   spoiled is final      after spoil(), this process never arms the memory
// Owner: the control lane. The functions marked as blocking run in a pool.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/kept_memory.h"
#include "log/log_directory.h"
#include "metadata/cluster_image.h"
#include "replication/start/verdict.h"

namespace moldau {

class CrashWitness {
 public:
  using Directories = std::vector<std::unique_ptr<LogDirectory>>;

  CrashWitness() = default;  // claims and notes nothing
  // Blocking. `directories` are all of log.dirs, locked.
  CrashWitness(const Directories& directories, io::Logger& logger);

  // Blocking. It changes with a reboot, a remount, or a copy of one of the directories.
  static io::IoResult<int64_t> fingerprint(io::FileSystem& files, const std::vector<std::string>& roots);

  // The epoch of the crashed process, if its files seem whole; otherwise -1.
  BrokerEpoch claimed_epoch() const { return claimed_; }
  // The page cache has survived the last process, so only the last write to each log can be torn.
  bool follows_process_crash() const { return follows_process_crash_; }
  LogExtent extent_before_crash(const TopicPartition& id) const;  // zeros: unknown
  // Adds what the last process has noted about the replica; once for each. `log` is null if there is none. Returns how the log
  // differs from the notes; empty if it does not.
  std::string testify(const TopicPartition& id, const Log* log, ReplicaEvidence& evidence);
  // Why no claim of this process can hold; empty if one can.
  const std::string& why_spoiled() const { return why_spoiled_; }

  // For the log in the directory `name`, before it is opened. The first call erases what the last process has noted.
  WitnessSlot slot_for(const std::string& name, const TopicPartition& id);
  // The log is being deleted, and no longer uses its slot.
  void forget(const std::string& name);
  void set_fingerprint(const io::IoResult<int64_t>& fingerprint);
  // All logs are loaded, and the controller knows about every loss.
  void arm(BrokerEpoch epoch);
  // A directory has failed: neither the last crash nor the next one is harmless.
  void spoil(const std::string& why);
  // After the logs were closed. A claim that this process has not used stays for the next.
  void close();

 private:
  io::IoStatus read_claim(const Directories& directories);
  void take_over();
  void disable(const io::IoError& error);
  void store_epoch(BrokerEpoch epoch);
  WitnessSlot slot_at(size_t index) const;

  io::Logger* logger_ = nullptr;
  std::shared_ptr<io::KeptMemory> memory_;  // null: the next crash counts as unclean
  BrokerEpoch claimed_{-1};
  bool follows_process_crash_ = false;
  std::map<TopicPartition, std::pair<LogExtent, Offset>> expected_;  // with the high watermark
  std::string why_spoiled_;
  bool taken_over_ = false;
  std::map<std::string, size_t> slots_;
  std::vector<size_t> free_slots_;
};

}  // namespace moldau
