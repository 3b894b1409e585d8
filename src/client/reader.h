// Reader: fetches records of assigned partitions from their leaders, round by round, without a group.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/groups.h"
#include "client/topics.h"
#include "protocol/messages/fetch.h"
#include "record/record_reader.h"

namespace moldau::client {

struct ReaderOptions {
  bool read_committed = false;
  int32_t max_wait_ms = 500;
};

class Reader {
 public:
  struct Position {
    int64_t next = 0;
    std::optional<int64_t> stop;  // reading ends before this offset
  };
  // false: enough; the rest of the round is dropped.
  using Each = std::function<bool(const std::string& topic, int32_t partition, const RecordView& record)>;

  Reader(Cluster& cluster, ReaderOptions options, std::map<TopicPartitionName, Position> positions);

  bool finished() const { return positions_.empty(); }  // every partition has reached its stop
  // The offset of the next record to deliver, also for the partitions that have reached their stop.
  std::map<TopicPartitionName, int64_t> next_offsets() const;
  // One fetch from each leader. Leaders that move are followed until the timeout is over. Where the log has been cut
  // below a position, reading goes on at its start, and `warn` is told.
  Status poll(const Each& each, const std::function<void(const std::string&)>& warn);

 private:
  using Ask = Cluster::Ask<protocol::FetchRequest>;
  using Data = protocol::FetchResponse::PartitionData;

  Status find_leaders();
  std::vector<Ask> requests() const;
  Status take(const protocol::FetchResponse& response, const Each& each,
              const std::function<void(const std::string&)>& warn);
  Status take_partition(const TopicPartitionName& name, const Data& data, const Each& each);
  void watch_transaction(const TopicPartitionName& name, const Data& data,
                         const std::function<void(const std::string&)>& warn);
  Status take_error(const TopicPartitionName& name, ErrorCode error,
                    const std::function<void(const std::string&)>& warn);

  Cluster& cluster_;
  ReaderOptions options_;
  std::map<TopicPartitionName, Position> positions_;
  std::map<TopicPartitionName, int64_t> stopped_at_;  // the partitions that have left positions_
  std::map<TopicPartitionName, BrokerId> leaders_;
  // Where an open transaction holds a partition up, and when that is to be reported.
  std::map<TopicPartitionName, std::pair<int64_t, Instant>> held_;
  std::optional<ErrorCode> passes_;  // the last round met this, and nothing else
  std::optional<Retry> retry_;       // while rounds fail
  Instant had_all_leaders_at_ = cluster_.wire().now();
  RecordReader records_{RecordLimits::stored()};
  bool stopped_ = false;
};

}  // namespace moldau::client
