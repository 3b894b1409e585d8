// NodeBackup: the content of a file of `moldau metadata backup`: one node's copy of the metadata, and a list of its partition logs.
// docs/internals/quorum-recovery.md has the format. Pure.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kBackupMagic = "moldau-metadata-backup\n";  // a file begins with it

struct ListedLog {
  std::string topic;
  TopicPartition id;
  Uuid directory;
  OffsetAndEpoch end;  // with the leader epoch of its last record
  bool operator==(const ListedLog&) const = default;
};

struct NodeBackup {
  BrokerId node = kNoBroker;
  std::string cluster_id;  // empty: the node's directories are empty
  ClusterImage image;      // empty: the node has no readable copy
  std::string damage;      // why the image ends before the node's files do
  LeaderEpoch quorum_epoch{0};
  bool dynamic_quorum = false;
  std::vector<BrokerId> voters;  // empty: unknown
  // Only the backup of a stopped node lists directories and logs.
  bool stopped = false;
  std::vector<Uuid> directories;
  std::vector<ListedLog> logs;
};

std::string encode_backup(const NodeBackup& backup);
// The error's message continues the file's name.
Result<NodeBackup> decode_backup(Bytes bytes);

}  // namespace moldau
