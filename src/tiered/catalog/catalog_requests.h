// CatalogRequests: appends records with acks=all or finds a shard's high watermark, and then waits until the reader is there.
// A shard has at most one request of each kind in flight, which serves all operations that were waiting when it was sent.
#pragma once
#include <list>
#include <variant>

#include "tiered/catalog/catalog.h"
#include "tiered/catalog/catalog_reader.h"

namespace moldau::tiered {

class CatalogRequests {
 public:
  struct Operation {
    std::variant<TopicPartition, size_t> where;  // or its shard
    std::vector<std::string> records{};          // none: only catch up
    std::function<bool()> is_ready{};            // a further condition for `done`; may be empty
    Catalog::Done done{};
  };

  CatalogRequests(const CatalogParts& parts, const MetadataTopic& topic, const CatalogReader& reader);

  void submit(Operation operation);
  void on_image();
  void on_progress();  // of the reader, or of a condition
  void on_reset(std::optional<size_t> shard);
  std::string error() const;

 private:
  struct Pending {
    Operation operation;
    Instant deadline;
    std::optional<Offset> end{};  // what the reader has to reach
    size_t records_sent = 0;
  };
  using Group = std::vector<std::shared_ptr<Pending>>;
  struct Channel {
    ShardLeader leader;
    bool busy = false;
    CatalogRetries retries;
    io::Lifetime lifetime;
  };
  enum class Kind { kListOffsets, kProduce };
  using ChannelKey = std::pair<size_t, Kind>;

  std::optional<ChannelKey> channel_of(const Pending& pending) const;
  void pump();
  Error timeout_of(const std::optional<ChannelKey>& key) const;
  void send(const ChannelKey& key, Group group);
  void produce(net::BrokerLink& peer, size_t shard, const std::string& batch,
               std::move_only_function<void(Result<Offset>)> done);
  void on_response(const ChannelKey& key, const Group& group, const Result<Offset>& end);

  const CatalogParts& parts_;
  const MetadataTopic& topic_;
  const CatalogReader& reader_;
  std::list<std::shared_ptr<Pending>> pending_;
  std::map<ChannelKey, Channel> channels_;
  // Two connections to a broker, because a Produce may wait for replicas.
  std::map<std::pair<BrokerId, Kind>, std::unique_ptr<net::BrokerLink>> peers_;
  CatalogAlarm alarm_;
};

}  // namespace moldau::tiered
