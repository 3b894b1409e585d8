// A section of the first log directory's NodeState: the topics of which this broker has synced every record that it has
// acknowledged. See docs/internals/trusted-logs.md. The functions that take files or directories block.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/messages/broker_registration.h"
#include "replication/logs/crash_witness.h"

namespace moldau {

struct SyncedFile {
  // The process that registered with `epoch`, then those that started after it. The file says nothing about any other.
  std::vector<Uuid> incarnations;
  BrokerEpoch epoch{-1};
  std::set<Uuid> topics;
  bool operator==(const SyncedFile&) const = default;
};

// `roots` are all of log.dirs. Without topics, the section is emptied, which also works on a full disk.
io::IoStatus store_synced_file(io::FileSystem& files, const std::vector<std::string>& roots,
                               const SyncedFile& content);
// Fails if the file is missing or damaged, or if the directories are not those that it was written for.
io::IoResult<SyncedFile> load_synced_file(io::FileSystem& files, const std::vector<std::string>& roots);

// What a starting broker takes over from the previous process.
struct SyncedClaim {
  SyncedFile file;
  std::vector<protocol::BrokerRegistrationRequest::SyncedTopic> replicas;  // those that have a log
};

// Adds `incarnation` to the file, so that the claim survives a crash during this start. A file that cannot be trusted is removed.
SyncedClaim take_over_synced_file(const CrashWitness::Directories& directories, const CrashWitness& witness,
                                  const Uuid& incarnation, io::Logger& logger);

}  // namespace moldau
