// CatalogReader: consumes all shards, with one waiting Fetch for each broker that leads any. Each Fetch carries the epoch of the last
// record, so that the leader reports when it no longer has what was read (KIP-320).
#pragma once
#include <map>

#include "tiered/catalog/metadata_topic.h"
#include "tiered/segment_records.h"

namespace moldau::protocol {
struct FetchResponse;
}

namespace moldau::tiered {

struct ShardPositions {
  Uuid topic_id;
  std::vector<OffsetAndEpoch> ends;  // by shard
};

class CatalogReader {
 public:
  struct Events {
    std::function<void(SegmentRecord)> on_record;
    // The shard is read again from its start; with nullopt all are.
    std::function<void(std::optional<size_t> shard)> on_reset;
    std::function<void()> on_response;
  };

  CatalogReader(const CatalogParts& parts, const MetadataTopic& topic, Events events);

  void resume(const ShardPositions& positions);  // before the first image
  void on_image();

  ShardPositions positions() const;
  bool has_read(size_t shard, Offset end) const;
  std::string error() const;

 private:
  struct Shard {
    ShardLeader leader;
    OffsetAndEpoch end{Offset(0), kNoLeaderEpoch};
    bool verified = false;  // this leader's log has `end`
    bool needs_start = false;
    CatalogRetries retries;
  };
  struct Source {
    std::unique_ptr<net::BrokerLink> peer;
    bool busy = false;
  };

  void poll();
  void fetch(BrokerId broker, Source& source);
  void find_start(Source& source, size_t shard);
  void on_fetched(const std::vector<size_t>& requested, const protocol::FetchResponse& response);
  Status replay(size_t shard, Bytes records);
  void on_failure(size_t shard, const Error& error);

  const CatalogParts& parts_;
  const MetadataTopic& topic_;
  Events events_;
  Uuid topic_id_;
  std::vector<Shard> shards_;
  std::map<BrokerId, Source> sources_;  // erasing one cancels its request
  CatalogAlarm alarm_;
};

}  // namespace moldau::tiered
