// The catalog's local snapshot, with which a restart reads only the tail of __remote_log_metadata. The file may be deleted at any time.
//
// It is a series of blocks: length, CRC-32C, content. The first has the positions and the known topics, the next ones have segment
// records, and the last is empty. Both functions block.
#pragma once
#include <map>

#include "tiered/catalog/catalog_reader.h"
#include "tiered/catalog_state.h"

namespace moldau::tiered {

inline constexpr std::string_view kCatalogSnapshotFile = "remote-log-metadata.cache";

struct KnownTopic {
  std::string name;
  OffsetAndEpoch seen_at;  // the end of an image that had the topic
  bool operator==(const KnownTopic&) const = default;
};
using KnownTopics = std::map<Uuid, KnownTopic>;

struct CatalogSnapshotHeader {
  std::string cluster_id;
  ShardPositions positions;
  KnownTopics topics;
};
struct CatalogSnapshot {
  CatalogSnapshotHeader header;
  CatalogState state;
};

io::IoStatus write_catalog_snapshot(io::FileSystem& files, const std::string& directory,
                                    const CatalogSnapshotHeader& header, const NamedTables& tables);
io::IoResult<CatalogSnapshot> read_catalog_snapshot(io::FileSystem& files, const std::string& directory);

}  // namespace moldau::tiered
