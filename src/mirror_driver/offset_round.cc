#include "mirror_driver/offset_round.h"

#include <fmt/format.h>

#include <set>

#include "base/ascii.h"
#include "metadata/topic_names.h"
#include "ports/groups.h"

namespace moldau::mirror {
namespace {

constexpr int kGroupsAtOnce = 128;  // for each broker of the source
constexpr Duration kEndsTimeout = std::chrono::seconds(2);

// The broker that lists a group is its coordinator. FindCoordinator is never sent, because it can create a topic.
// Event Hubs lists only groups with members. So each broker of the source is also asked for the groups that only this cluster lists.
class OffsetRound final : public PollRound {
  // after_all_ runs when every callback that was wrapped here has run.
  auto counted(auto callback) {
    ++unanswered_;
    return lifetime_.guard([this, callback = std::move(callback)](const auto&... reply) {
      callback(reply...);
      if (--unanswered_ == 0) std::exchange(after_all_, nullptr)();
    });
  }

 public:
  explicit OffsetRound(const PollContext& context) : context_(context), broker_(context.broker) {}

  bool is_needed() const override { return !context_.running_topics().empty(); }
  SourceLink::TopicNames topics() const override { return context_.running_topics(); }

  void run(SourceClient& source, SourceView view, Done done) override {
    source_ = &source;
    view_ = std::move(view);
    done_ = std::move(done);
    ends_ = std::make_shared<std::map<TopicPartition, Offset>>();
    after_all_ = [this] { list_groups(); };
    list_local_groups();
    broker_.image().brokers().for_each([&](BrokerId id, const BrokerRegistration& other) {
      if (id == broker_.self || other.fenced) return;
      ports::ask(locals_.try_emplace(id, broker_.links, id).first->second,
                 ports::self_contained(protocol::DescribeMirrorRequest{.name = context_.name}), kEndsTimeout,
                 counted([this](const auto& reply) { take_ends(reply ? &reply->message : nullptr); }));
    });
    context_.own.describe(broker_.lane(), {context_.name}, counted([this](const auto& reply) {
                            take_ends(reply ? &reply->message : nullptr);
                          }));
  }

 private:
  struct Coordinator {
    std::unique_ptr<SourceLink> link;
    std::vector<std::string> groups;  // still to fetch
    bool has_failed = false;
  };

  void take_ends(const protocol::DescribeMirrorResponse* response) {
    if (!response) return;
    for (const auto& topic : response->topics) {
      const auto source = view_.topics.find(topic.name);
      if (source == view_.topics.end() || is_other_topic(source->second.id, topic.source_topic_id)) continue;
      for (const auto& partition : topic.partitions)
        if (partition.is_connected)
          (*ends_)[{topic.topic_id, PartitionId(partition.partition_index)}] =
              Offset(partition.high_watermark);
    }
  }

  void list_local_groups() {
    unlisted_.clear();
    broker_.groups.submit({.lane = &broker_.lane()},
                          ports::self_contained(protocol::ListGroupsRequest{.states_filter = {"Empty"}}),
                          counted([this](const Result<ports::Kept<protocol::ListGroupsResponse>>& reply) {
                            if (!reply) return;
                            const NameFilter filter = context_.settings.groups();
                            for (const auto& group : reply->message.groups)
                              if (is_copied(group, filter)) unlisted_.emplace(group.group_id);
                          }));
  }

  static bool is_copied(const protocol::ListGroupsResponse::ListedGroup& group, const NameFilter& filter) {
    return !equal_ignoring_case(group.group_type, "share") && filter.matches(group.group_id);
  }

  void fetch_unlisted_groups() {
    after_all_ = [this] { done_(std::exchange(findings_, {})); };
    auto all_asked = counted([] {});
    for (auto& [id, coordinator] : coordinators_) {
      if (coordinator.has_failed) continue;
      coordinator.groups.assign(unlisted_.begin(), unlisted_.end());
      for (int i = 0; i < kGroupsAtOnce; ++i) fetch_next(coordinator);
    }
    all_asked();
  }

  void list_groups() {
    after_all_ = [this] { fetch_unlisted_groups(); };
    std::erase_if(coordinators_, [&](const auto& entry) {
      return entry.second.has_failed || !view_.brokers.contains(entry.first);
    });
    for (const auto& [id, address] : view_.brokers) {
      Coordinator& coordinator = coordinators_[id];
      if (!coordinator.link) coordinator.link = source_->open(address);
      coordinator.link->describe(std::vector<std::string>(),
                                 counted([this, &coordinator](const Result<SourceView>& view) {
                                   if (!succeeded(coordinator, view) ||
                                       !succeeded(coordinator, view->check_cluster(view_.cluster_id)))
                                     return;
                                   coordinator.link->ask(protocol::ListGroupsRequest(), {0, 5},
                                                         counted([this, &coordinator](const auto& reply) {
                                                           if (succeeded(coordinator, reply))
                                                             take_groups(coordinator, reply->message);
                                                         }));
                                 }));
    }
  }

  bool succeeded(Coordinator& coordinator, const auto& result) {
    if (result && coordinator.link->connections() == 1) return true;
    if (!std::exchange(coordinator.has_failed, true) && !result)
      findings_.add_problem(result.error().message);
    source_->reconnect();
    return false;
  }

  void take_groups(Coordinator& coordinator, const protocol::ListGroupsResponse& response) {
    if (response.error_code != 0)
      findings_.add_problem(source_error_text("ListGroups", static_cast<ErrorCode>(response.error_code)));
    const NameFilter filter = context_.settings.groups();
    const TopicImage* offsets = broker_.image().topic(kConsumerOffsetsTopic);
    for (const auto& group : response.groups) {
      unlisted_.erase(std::string(group.group_id));
      if (!is_copied(group, filter)) continue;
      if (!offsets) return broker_.create_offsets_topic(counted([] {}));
      if (offsets->partition(broker_.groups.partition_for(broker_.lane(), *offsets, group.group_id))
              ->leader == broker_.self)
        coordinator.groups.emplace_back(group.group_id);
    }
    for (int i = 0; i < kGroupsAtOnce; ++i) fetch_next(coordinator);
  }

  void fetch_next(Coordinator& coordinator) {
    if (coordinator.groups.empty()) return;
    std::string group = std::move(coordinator.groups.back());
    coordinator.groups.pop_back();
    coordinator.link->ask(protocol::OffsetFetchRequest{.group_id = group, .topics = std::nullopt}, {2, 7},
                          counted([this, &coordinator, group](const auto& reply) {
                            if (!succeeded(coordinator, reply)) return;
                            store(group, reply->message);
                            fetch_next(coordinator);
                          }));
  }

  void store(const std::string& group, const protocol::OffsetFetchResponse& response) {
    if (response.error_code != 0 && unlisted_.contains(group)) return;  // such as NOT_COORDINATOR
    if (response.error_code != 0)
      return findings_.add_problem(
          fmt::format("group {}: {}", group,
                      source_error_text("OffsetFetch", static_cast<ErrorCode>(response.error_code))));
    protocol::OffsetCommitRequest request{.group_id = group};
    for (const auto& fetched : response.topics) {
      const auto mark = TopicMark::read(broker_.image(), fetched.name);
      if (!mark || mark->state != State::kMirroring) continue;
      protocol::OffsetCommitRequest::OffsetCommitRequestTopic topic{
          fetched.name, broker_.image().topic(fetched.name)->id, {}};
      for (const auto& p : fetched.partitions)
        if (p.error_code == 0 && p.committed_offset >= 0 &&
            ends_->contains({topic.topic_id, PartitionId(p.partition_index)}))
          topic.partitions.push_back({p.partition_index, p.committed_offset, -1, p.metadata});
      if (!topic.partitions.empty()) request.topics.push_back(std::move(topic));
    }
    if (request.topics.empty()) return;
    auto stored =
        counted([this, name = group](const Result<ports::Kept<protocol::OffsetCommitResponse>>& reply) {
          if (!reply)
            findings_.add_problem(
                fmt::format("group {}: cannot store its offsets: {}", name, error_name(reply.error().code)));
          else if (!reply->message.topics.empty())
            findings_.local_groups.push_back(name);
        });
    broker_.groups.execute({.context = {.lane = &broker_.lane()},
                            .request = ports::to_any(ports::self_contained(std::move(request))),
                            .answer = ports::accept_any<protocol::OffsetCommitResponse>(std::move(stored)),
                            .copied_ends = ends_});
  }

  const PollContext& context_;
  const BrokerParts& broker_;
  SourceClient* source_ = nullptr;
  SourceView view_;
  std::map<BrokerId, net::BrokerLink> locals_;
  std::map<BrokerId, Coordinator> coordinators_;
  std::set<std::string> unlisted_;                          // by the source, so far in this round
  std::shared_ptr<std::map<TopicPartition, Offset>> ends_;  // of the partitions that the source continues
  int64_t unanswered_ = 0;
  io::Task after_all_;
  PollFindings findings_;
  Done done_;
  io::Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<PollRound> make_offset_round(const PollContext& context) {
  return std::make_unique<OffsetRound>(context);
}

}  // namespace moldau::mirror
