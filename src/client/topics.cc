#include "client/topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "protocol/messages/list_offsets.h"

namespace moldau::client {
namespace {

PartitionInfo partition_info(const protocol::MetadataResponse::MetadataResponsePartition& from) {
  PartitionInfo out;
  out.index = from.partition_index;
  out.leader = BrokerId(from.leader_id);
  out.leader_epoch = from.leader_epoch;
  out.replicas = from.replica_nodes;
  out.isr = from.isr_nodes;
  out.offline = from.offline_replicas;
  return out;
}

Result<std::vector<TopicInfo>> topics(Cluster& cluster, protocol::MetadataRequest request) {
  TRY_ASSIGN(const auto reply, cluster.metadata(std::move(request)));
  return read_topics(reply.message);
}

}  // namespace

std::vector<TopicInfo> read_topics(const protocol::MetadataResponse& response) {
  std::vector<TopicInfo> out;
  for (const auto& topic : response.topics) {
    TopicInfo info;
    info.name = std::string(topic.name.value_or(""));
    info.id = topic.topic_id;
    info.internal = topic.is_internal;
    info.error = static_cast<ErrorCode>(topic.error_code);
    for (const auto& partition : topic.partitions) info.partitions.push_back(partition_info(partition));
    std::ranges::sort(info.partitions, {}, &PartitionInfo::index);
    out.push_back(std::move(info));
  }
  std::ranges::sort(out, {}, &TopicInfo::name);
  return out;
}

const PartitionInfo* TopicInfo::partition(int32_t index) const {
  if (index >= 0 && index < std::ssize(partitions) && partitions[static_cast<size_t>(index)].index == index)
    return &partitions[static_cast<size_t>(index)];
  const auto at = std::ranges::lower_bound(partitions, index, {}, &PartitionInfo::index);
  return at == partitions.end() || at->index != index ? nullptr : &*at;
}

const PartitionInfo* PartitionFinder::find(std::string_view topic, int32_t index) {
  if (last_ == topics_.end() || last_->name != topic)
    last_ = std::ranges::lower_bound(topics_, topic, {}, &TopicInfo::name);
  return last_ == topics_.end() || last_->name != topic ? nullptr : last_->partition(index);
}

const PartitionInfo* find_partition(const std::vector<TopicInfo>& topics, std::string_view topic,
                                    int32_t index) {
  return PartitionFinder(topics).find(topic, index);
}

Result<std::vector<TopicInfo>> all_topics(Cluster& cluster) {
  protocol::MetadataRequest request;
  request.topics.reset();
  return topics(cluster, std::move(request));
}

Result<std::vector<TopicInfo>> named_topics(Cluster& cluster, std::span<const std::string> names) {
  protocol::MetadataRequest request;
  for (const std::string& name : names) request.topics->emplace_back().name = name;
  return topics(cluster, std::move(request));
}

Error no_topic(const TopicInfo& topic) {
  if (topic.error == ErrorCode::kUnknownTopicOrPartition) {
    return {topic.error, fmt::format("topic {} does not exist; `moldau topic create {}` creates it",
                                     topic.name, topic.name)};
  }
  std::optional<std::string_view> rule;
  if (topic.error == ErrorCode::kInvalidTopicException)
    rule = "a name has 1 to 249 ASCII letters, digits, '.', '_' or '-', and is not '.' or '..'";
  return answer_error(fmt::format("topic {}", topic.name), static_cast<int16_t>(topic.error), rule);
}

Result<TopicInfo> existing_topic(Cluster& cluster, const std::string& name) {
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(auto found, named_topics(cluster, std::span(&name, 1)));
    if (found.empty())
      return fail(ErrorCode::kUnknownServerError, fmt::format("the Metadata response lacks topic {}", name));
    if (found.front().error == ErrorCode::kNone) return std::move(found.front());
    const ErrorCode error = found.front().error;
    if (error == ErrorCode::kUnknownTopicOrPartition ||
        !retry.again(error, fmt::format("the leaders of topic {} ({})", name, error_name(error))))
      return std::unexpected(no_topic(found.front()));
  }
}

void expect_new_partitions(Cluster& cluster, int64_t count) {
  constexpr int64_t kPerTimeout = 1000, kMaxTimeouts = 10;  // a request creates at most 10,000
  if (count <= kPerTimeout) return;
  cluster.set_timeout(cluster.timeout() * std::min(kMaxTimeouts, (count + kPerTimeout - 1) / kPerTimeout));
  cluster.report_wait(fmt::format("the brokers to create the logs of {} partitions", count));
}

std::vector<TopicInfo> wait_until_shown(Cluster& cluster, std::span<const std::string> names,
                                        const std::function<bool(const TopicInfo&)>& shows_change) {
  if (names.empty()) return {};
  for (Retry retry(cluster, cluster.short_timeout());;) {
    auto found = named_topics(cluster, names);
    if (!found) return {};
    if (std::ranges::all_of(*found, shows_change) ||
        !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the change"))
      return *std::move(found);
  }
}

// ---- offsets

namespace {

using OffsetAsk = Cluster::Ask<protocol::ListOffsetsRequest>;

class OffsetSearch {
 public:
  OffsetSearch(Cluster& cluster, std::span<const OffsetQuery> queries, bool read_committed)
      : cluster_(cluster), queries_(queries), read_committed_(read_committed), found_(queries.size()) {
    open_.reserve(queries.size());
    for (size_t i = 0; i < queries.size(); ++i)
      open_.emplace_back(Key{queries[i].timestamp, queries[i].topic, queries[i].partition}, i);
    if (!std::ranges::is_sorted(open_)) std::ranges::sort(open_);
    open_.erase(std::ranges::unique(open_, {}, &Open::first).begin(), open_.end());
  }

  std::string awaited() const {
    if (open_.empty()) return {};
    const OffsetQuery& first = queries_[open_.begin()->second];
    return fmt::format("the offsets of {}-{} ({})", first.topic, first.partition, error_name(error()));
  }

  void await_elections() { awaits_elections_ = true; }
  Result<std::vector<FoundOffset>> run() && {
    for (Retry retry(cluster_); !open_.empty();) {
      TRY(round());
      if (!open_.empty() && !retry.again(error(), awaited())) break;
    }
    return std::move(found_);
  }

  // Asks each leader for what is still open. With `unresponsive`, as find_offsets_quickly() describes.
  Status round(std::set<BrokerId>* unresponsive = nullptr) {
    TRY_ASSIGN(const auto topics, named_topics(cluster_, names()));
    std::vector<OffsetAsk> asks = assign(topics);
    if (unresponsive) drop_unreachable(asks, *unresponsive);
    auto answers = cluster_.ask_each(std::span<const OffsetAsk>(asks));
    for (size_t i = 0; i < answers.size(); ++i) {
      if (answers[i])
        take(answers[i]->message, asks[i].request.topics.front().partitions.front().timestamp);
      else if (answers[i].error().code != ErrorCode::kBrokerNotAvailable)
        return std::unexpected(std::move(answers[i].error()));
      else if (unresponsive)
        unresponsive->insert(asks[i].broker);
    }
    std::erase_if(open_, [this](const auto& entry) { return !passes(found_[entry.second].error); });
    return {};
  }
  Status only_round(std::set<BrokerId>& unresponsive, const std::vector<TopicInfo>* known) {
    TRY_ASSIGN(const auto topics, known ? std::vector<TopicInfo>() : named_topics(cluster_, names()));
    std::vector<OffsetAsk> asks = assign(known ? *known : topics);
    std::erase_if(asks, [&](const OffsetAsk& ask) { return unresponsive.contains(ask.broker); });
    const auto answers = cluster_.ask_each(std::span<const OffsetAsk>(asks),
                                           protocol::ListOffsetsRequest::kVersions, cluster_.short_timeout());
    for (size_t i = 0; i < answers.size(); ++i) {
      if (answers[i])
        take(answers[i]->message, asks[i].request.topics.front().partitions.front().timestamp);
      else
        unresponsive.insert(asks[i].broker);
    }
    return {};
  }
  // Of one that may pass; NONE: nothing is open.
  ErrorCode error() const { return open_.empty() ? ErrorCode::kNone : found_[open_.begin()->second].error; }
  std::vector<FoundOffset> found() && { return std::move(found_); }

 private:
  using Key = std::tuple<int64_t, std::string_view, int32_t>;
  using Open = std::pair<Key, size_t>;  // the index of its query

  bool passes(ErrorCode error) const {
    return is_retriable(error) && error != ErrorCode::kUnknownTopicOrPartition &&
           (awaits_elections_ || error != ErrorCode::kLeaderNotAvailable);
  }

  // Sends each leader an empty Metadata request. One that fails the version handshake before it is unreachable.
  void drop_unreachable(std::vector<OffsetAsk>& asks, std::set<BrokerId>& unreachable) {
    using Probe = Cluster::Ask<protocol::MetadataRequest>;
    std::set<BrokerId> leaders;
    for (const OffsetAsk& ask : asks) leaders.insert(ask.broker);
    std::vector<Probe> probes;
    probes.reserve(leaders.size());
    for (const BrokerId leader : leaders) probes.push_back({leader, {}});
    const auto replies =
        cluster_.ask_each(std::span<const Probe>(probes), {1, protocol::MetadataRequest::kVersions.last},
                          cluster_.short_timeout());
    for (size_t i = 0; i < replies.size(); ++i)
      if (!replies[i] && replies[i].error().code == ErrorCode::kBrokerNotAvailable)
        unreachable.insert(probes[i].broker);
    std::erase_if(asks, [&](const OffsetAsk& ask) { return unreachable.contains(ask.broker); });
  }

  std::vector<std::string> names() const {
    std::set<std::string> out;
    for (const auto& [key, index] : open_) out.insert(queries_[index].topic);
    return {out.begin(), out.end()};
  }

  // A request may name each partition once, hence one for each timestamp and leader.
  std::vector<OffsetAsk> assign(const std::vector<TopicInfo>& topics) {
    std::map<std::pair<int64_t, BrokerId>, OffsetAsk> asks;
    PartitionFinder finder(topics);
    for (const auto& [key, index] : open_) {
      const auto& [timestamp, name, number] = key;
      const PartitionInfo* partition = finder.find(name, number);
      ErrorCode& error = found_[index].error;
      error = !partition                 ? ErrorCode::kUnknownTopicOrPartition
              : !partition->has_leader() ? ErrorCode::kLeaderNotAvailable
                                         : ErrorCode::kNotLeaderOrFollower;  // until there is an answer
      if (error != ErrorCode::kNotLeaderOrFollower) continue;
      OffsetAsk& ask = asks[{timestamp, partition->leader}];
      ask.broker = partition->leader;
      ask.request.replica_id = -1;
      ask.request.isolation_level = read_committed_ ? 1 : 0;
      ask.request.timeout_ms = cluster_.timeout_ms();
      auto& parts = ask.request.topics;
      if (parts.empty() || parts.back().name != name) parts.emplace_back().name = name;
      parts.back().partitions.push_back({number, -1, timestamp});
    }
    std::vector<OffsetAsk> out;
    for (auto& [key, ask] : asks) out.push_back(std::move(ask));
    return out;
  }

  void take(const protocol::ListOffsetsResponse& response, int64_t timestamp) {
    for (const auto& topic : response.topics) {
      const auto of_topic = std::ranges::equal_range(
          open_, std::pair(timestamp, std::string_view(topic.name)), {},
          [](const Open& open) { return std::pair(std::get<0>(open.first), std::get<1>(open.first)); });
      const auto number_of = [](const Open& open) { return std::get<2>(open.first); };
      for (const auto& partition : topic.partitions) {
        const auto at = std::ranges::lower_bound(of_topic, partition.partition_index, {}, number_of);
        if (at == of_topic.end() || number_of(*at) != partition.partition_index) continue;
        found_[at->second] = {static_cast<ErrorCode>(partition.error_code), partition.offset,
                              partition.timestamp, partition.leader_epoch};
      }
    }
  }

  Cluster& cluster_;
  std::span<const OffsetQuery> queries_;
  const bool read_committed_;
  bool awaits_elections_ = false;
  std::vector<FoundOffset> found_;
  std::vector<Open> open_;  // sorted
};

}  // namespace

Result<std::vector<FoundOffset>> find_offsets(Cluster& cluster, std::span<const OffsetQuery> queries,
                                              bool read_committed) {
  return OffsetSearch(cluster, queries, read_committed).run();
}

Result<std::vector<FoundOffset>> await_offsets(Cluster& cluster, std::span<const OffsetQuery> queries,
                                               bool read_committed) {
  OffsetSearch search(cluster, queries, read_committed);
  search.await_elections();
  return std::move(search).run();
}

Result<std::vector<FoundOffset>> find_offsets_quickly(Cluster& cluster, std::span<const OffsetQuery> queries,
                                                      std::set<BrokerId>& unresponsive) {
  OffsetSearch search(cluster, queries, false);
  if (queries.empty()) return std::move(search).found();
  const size_t known = unresponsive.size();
  for (Retry retry(cluster);;) {
    TRY(search.round(&unresponsive));
    if (unresponsive.size() > known || !retry.again(search.error(), search.awaited()))
      return std::move(search).found();
  }
}

Result<std::vector<FoundOffset>> find_offsets_once(Cluster& cluster, std::span<const OffsetQuery> queries,
                                                   std::set<BrokerId>& unresponsive,
                                                   const std::vector<TopicInfo>* topics) {
  OffsetSearch search(cluster, queries, false);
  if (!queries.empty()) TRY(search.only_round(unresponsive, topics));
  return std::move(search).found();
}

}  // namespace moldau::client
