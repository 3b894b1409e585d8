// What a node opens before it can do anything: its directories, its identity, its metadata log.
#pragma once
#include <memory>
#include <set>
#include <vector>

#include "io/runtime.h"
#include "log/log_directory.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/node_identity.h"
#include "raft/metadata/stored_metadata.h"
#include "replication/logs/crash_witness.h"
#include "replication/synced/synced_file.h"
#include "server/options/node_options.h"

namespace moldau::server {

struct Storage {
  std::vector<std::unique_ptr<LogDirectory>> directories;  // in the order of log.dirs, those that work
  std::unique_ptr<io::FileLock> metadata_lock;             // of a metadata.log.dir that is not among them
  CrashWitness witness;
  Uuid incarnation;  // of the broker
  SyncedClaim synced;
  IdentityOptions identity_options;
  NodeIdentity identity;
  RecordBuffer bootstrap;
  StoredMetadata::Replicas former_replicas;  // from check_storage()
  std::unique_ptr<RaftDriver> raft;
  std::optional<ports::Damage> metadata_damage;  // found while opening
};

// The node's id, role and directories, as configured.
IdentityOptions configured_identity(const NodeOptions& options);

// Blocking and read-only. The refusal that the node would otherwise reach only after it has opened the metadata log and
// begun an epoch: UNSUPPORTED_VERSION for feature levels, or a record that can't be replayed, or another cluster's id.
// Without a store, also refuses a log with records in tiered storage. `found` gets what the metadata log has.
Status check_storage(io::FileSystem& files, const NodeOptions& options, StoredMetadata* found = nullptr,
                     const std::set<std::string>& stalled = {});

// The controllers in the configuration, without this node where it is recognisable.
std::vector<io::Endpoint> other_controllers(const NodeOptions& options);

// Blocking. Locks the directories, formats new ones, recovers the metadata log. A directory that can't be opened is left out,
// with a line in the log (KIP-112), unless it is the metadata log's or the last. A refusal names the directory and the way out.
// `own_endpoints`: where this node's controller listeners are reached. The `stalled` directories are left out untouched.
Result<Storage> open_storage(io::Runtime& runtime, const NodeOptions& options,
                             std::vector<VoterEndpoint> own_endpoints = {}, ports::PeersPort* peers = nullptr,
                             const std::set<std::string>& stalled = {});

}  // namespace moldau::server
