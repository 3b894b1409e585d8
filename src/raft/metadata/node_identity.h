// Who this node is: cluster id, node id, directory ids, from the meta.properties of its log directories; and the formatting of
// directories that are new: as Apache Kafka's `kafka-storage format` would do it, or, where nobody has said what the cluster's id
// is, without it (KIP-1262).
//
//   meta.properties        in every log directory: version, cluster.id, node.id, directory.id. Version 1; version 2 only as long as
//                          the cluster's id isn't known, which is then found in the metadata log: Kafka's 4.4 refuses that version
//   __cluster_metadata-0/00000000000000000000-0000000000.checkpoint   in metadata.log.dir of a controller that was formatted: the
//                          records that a new cluster begins with
//   bootstrap.checkpoint   in metadata.log.dir: the same, as Kafka's tools before 4.4 left it. Read, never written
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "io/file_system.h"
#include "io/random.h"
#include "log/state/checkpoint_files.h"
#include "metadata/bootstrap_records.h"
#include "raft/voter_history.h"

namespace moldau {

struct IdentityOptions {
  BrokerId node_id;
  bool is_controller = false;
  std::vector<std::string> log_dirs;
  std::string metadata_log_dir;  // one of them, or another directory
  std::optional<std::string> cluster_id =
      std::nullopt;  // of a cluster that is new; none: the metadata log will say it
  RecordBuffer bootstrap = default_bootstrap_records();  // that formatting leaves
  // Of a dynamic quorum: its kraft.version, and its first voters if they are named. (KIP-853)
  VoterHistory::InForce voters = {};
  std::optional<Uuid> metadata_directory_id = std::nullopt;  // that those voters name this node by
  // It is a voter of a static quorum: its vote, and what it has acknowledged, are lost with its metadata log.
  bool is_voter = false;
  // `moldau storage format`: the metadata directory gets `bootstrap` also if `cluster_id` is left out, or another directory has
  // it already.
  bool is_formatting = false;
  // A start that formats this voter with `cluster_id` can't tell a new disk from a wiped one. It leaves a directory for
  // which is_metadata_log_lost() holds, so that the voter waits for the others.
  bool has_other_voters = false;
};

struct NodeIdentity {
  std::string cluster_id;                     // empty: it isn't known yet, the directories are of version 2
  std::map<std::string, Uuid> directory_ids;  // by path; the metadata directory's among them
  std::vector<std::string> formatted;         // directories that were new
};

// What a directory of this node says of itself; nullopt: it has no meta.properties. One that is damaged, or of an unknown version, is
// refused in a sentence with the way out.
Result<std::optional<MetaProperties>> load_meta_properties(io::FileSystem& files,
                                                           const std::string& directory,
                                                           const IdentityOptions& node);

// Blocking; the directories are locked by the caller. Everything that it writes is durable when it returns; a
// crash in between leaves what the next start completes. Refuses, in a sentence with the way out: an id that
// differs from the configuration or from another directory's, and data without meta.properties. Files of version 2 become such of
// version 1 where another directory knows the id: a crash has come between the two.
Result<NodeIdentity> establish_identity(io::FileSystem& files, io::Random& random,
                                        const IdentityOptions& options, WallMs now);

// Writes the cluster's id, which the metadata log has said, into the directories that don't have it yet: metadata.log.dir first.
// Blocking; may be called again after an error.
Status store_cluster_id(io::FileSystem& files, const IdentityOptions& options, const NodeIdentity& identity,
                        const std::string& cluster_id);

// INCONSISTENT_CLUSTER_ID, with the way out, if the metadata log and meta.properties name different clusters.
Status check_cluster_id(const std::string& of_log, const std::string& of_properties,
                        const std::string& metadata_log_dir);

// The records that a new cluster begins with, from the checkpoint that formatting left, whichever release's tool it was. If none
// is there: those of this release, `formatted` or not.
Result<RecordBuffer> read_bootstrap_records(io::FileSystem& files, const std::string& metadata_log_dir,
                                            bool formatted = true);

}  // namespace moldau
