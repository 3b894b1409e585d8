#include "client/consumer/group_consumer.h"

#include <fmt/format.h>

#include "client/consumer/membership.h"

namespace moldau::client {
namespace {

constexpr Duration kHeartbeatInterval = std::chrono::seconds(1);  // also the interval of commits
constexpr Duration kIdlePause = std::chrono::milliseconds(100);

class GroupConsumer {
 public:
  GroupConsumer(Cluster& cluster, const std::string& group, const std::vector<std::string>& topics,
                const ReadRange& range, const RecordSink& sink)
      : cluster_(cluster),
        group_(group),
        range_(range),
        sink_(sink),
        membership_(cluster, group, topics, sink.stop_requested) {}

  Status run() {
    Status status;
    while (status && !is_done()) status = run_generation();
    if (const Status left = membership_.leave(); !left)
      sink_.warn("cannot leave the group: " + left.error().message);
    return status;
  }

 private:
  bool is_done() const { return done_ || sink_.stop_requested(); }

  Status run_generation() {
    const auto assigned = membership_.join();
    if (sink_.stop_requested()) return {};
    if (!assigned) return std::unexpected(assigned.error());
    auto positions = wait_for_positions(*assigned);
    if (sink_.stop_requested() || (!positions && needs_rejoin(positions.error().code))) return {};
    if (!positions) return std::unexpected(positions.error());
    sink_.warn(fmt::format("group {}: assigned {}", group_, partitions_text(*assigned)));
    flushed_.clear();
    Reader reader(cluster_, range_.reader, std::move(*positions));
    Status read = read_until_rebalance(reader);
    const bool rejoins = !read && needs_rejoin(read.error().code);
    Status committed = commit();
    if (!committed) {
      committed.error().message =
          "cannot commit, so the group will read some records again: " + committed.error().message;
      if (read || (rejoins && !needs_rejoin(committed.error().code))) return committed;
      sink_.warn(committed.error().message);
    }
    if (rejoins) return {};
    if (!read && read.error().code == ErrorCode::kOffsetOutOfRange)
      read.error().message += ". `moldau group reset-offsets` changes a group's offsets";
    return read;
  }

  Result<Positions> find_positions(const std::set<TopicPartitionName>& assigned) {
    TRY_ASSIGN(committed_, range_.reader.read_committed ? stable_offsets(cluster_, group_, assigned)
                                                        : committed_offsets(cluster_, group_));
    return start_positions(cluster_, assigned, range_, committed_, sink_.warn);
  }

  // Without --exit, the member stays in the group while a leader or the coordinator is missing.
  Result<Positions> wait_for_positions(const std::set<TopicPartitionName>& assigned) {
    for (bool warned = false;; warned = true) {
      auto positions = find_positions(assigned);
      if (positions || range_.stop_at_end || sink_.stop_requested() || !is_retriable(positions.error().code))
        return positions;
      if (!warned) sink_.warn(positions.error().message + "; retrying");
      cluster_.wire().pause(kHeartbeatInterval);
      TRY(membership_.heartbeat());
    }
  }

  Status read_until_rebalance(Reader& reader) {
    const Reader::Each write = [this](const std::string& topic, int32_t partition, const RecordView& record) {
      done_ = !sink_.write(topic, partition, record);
      return !done_;
    };
    for (Instant heartbeat_at = cluster_.wire().now() + kHeartbeatInterval; !is_done();) {
      if (cluster_.wire().now() >= heartbeat_at) {
        TRY(commit());
        TRY(membership_.heartbeat());
        heartbeat_at = cluster_.wire().now() + kHeartbeatInterval;
      }
      Status polled;
      if (!reader.finished())
        polled = reader.poll(write, sink_.warn);
      else if (range_.stop_at_end)
        done_ = true;
      else
        cluster_.wire().pause(kIdlePause);
      if (sink_.flush())
        flushed_ = reader.next_offsets();
      else
        done_ = true;
      TRY(polled);
    }
    return {};
  }

  Status commit() {
    PartitionOffsets changed = flushed_;
    std::erase_if(changed, [this](const auto& entry) {
      const auto at = committed_.find(entry.first);
      return at != committed_.end() && at->second == entry.second;
    });
    if (changed.empty()) return {};
    TRY(membership_.commit(changed));
    for (const auto& [name, offset] : changed) committed_[name] = offset;
    return {};
  }

  Cluster& cluster_;
  const std::string& group_;
  const ReadRange& range_;
  const RecordSink& sink_;
  Membership membership_;
  PartitionOffsets committed_, flushed_;
  bool done_ = false;
};

}  // namespace

std::string partitions_text(const std::set<TopicPartitionName>& partitions) {
  std::string text;
  const std::string* topic = nullptr;
  for (const TopicPartitionName& name : partitions) {
    text += topic && *topic == name.topic ? "," : fmt::format("{}{}:", topic ? " " : "", name.topic);
    text += std::to_string(name.partition);
    topic = &name.topic;
  }
  return text.empty() ? "no partitions" : text;
}

Status consume_in_group(Cluster& cluster, const std::string& group, const std::vector<std::string>& topics,
                        const ReadRange& range, const RecordSink& sink) {
  return GroupConsumer(cluster, group, topics, range, sink).run();
}

}  // namespace moldau::client
