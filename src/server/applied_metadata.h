// AppliedMetadata: notes in the log directories how far the metadata log has come, if no other voter has a copy of it. A start on an
// earlier copy of the metadata's disk would repeat producer ids, apply old retention times, and remove the offsets of newer topics.
// Owner: the control lane.
#pragma once
#include <set>

#include "metadata/replay/image_replay.h"
#include "replication/logs/data_directories.h"
#include "server/storage.h"

namespace moldau::server {

// Blocking. Refuses a metadata log that ends before what a log directory has seen of it.
Status check_applied_metadata(const NodeOptions& options, const Storage& storage);

class AppliedMetadata {
 public:
  AppliedMetadata(io::Lane& lane, const NodeOptions& options, const Storage& storage)
      : lane_(lane), options_(options), storage_(storage) {}

  void on_image(const ImageChange& change, const DataDirectories& directories);

 private:
  void write(const DataDirectories& directories, size_t root);

  io::Lane& lane_;
  const NodeOptions& options_;
  const Storage& storage_;
  Offset end_{0};
  std::set<size_t> writing_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
