// ShareLane: the share partitions of one lane, and the members that fetch from them. Every call is made on the lane.
//
// A member stays subscribed between its fetches, so a fetch costs one lookup for each idle partition. New records go to the fetch
// that has waited longest. The next fetch is woken only if records are left.
#pragma once
#include <absl/container/btree_map.h>
#include <absl/container/node_hash_map.h>

#include <map>
#include <set>

#include "share/driver/share_partition.h"

namespace moldau {
class FetchWatch;
}

namespace moldau::delivery {

class ShareLane final : private SharePartition::Listener {
 public:
  using Fetch = std::shared_ptr<PendingFetch>;

  // Offsets are reset only in an empty group, and nothing notifies the leader. So a window is verified when a member subscribes, or
  // fetches again after this long.
  static constexpr Duration kAbsence = std::chrono::seconds(5);
  // How often absent members are removed, and windows without members are verified.
  static constexpr Duration kSweepInterval = std::chrono::minutes(5);

  // `proceed` gets each fetch that this lane runs and has finished with.
  ShareLane(ShareHost host, std::function<void(const Fetch&)> proceed);

  void visit(const Fetch& fetch);
  void wake(const ports::ShareMember& member);  // its waiting fetch tries its partitions again
  // `done` must not call back into the lane.
  void acknowledge(const ports::ShareMember& member, const ports::ShareAcknowledgements& part,
                   StoredWindow::Done done);
  void release(const ports::ShareMember& member);
  LaneSample sample();
  void close();

 private:
  struct Group;
  struct Member;
  struct Subscription;

  struct Hosted final : SharePartition {
    using SharePartition::SharePartition;
    Group* group = nullptr;  // null once it is closed and removed
    std::vector<Subscription*> subscriptions;
    bool scheduled = false;
  };
  struct Subscription {
    uint64_t turn = 0;     // of the latest fetch that named the partition
    bool pending = true;   // the partition may have records or an error
    bool offered = false;  // that fetch has tried it since its last change
    Member* member = nullptr;
    std::shared_ptr<Hosted> partition;
  };
  struct Member {
    Holder holder;
    uint64_t turn = 0;  // of its latest fetch; lower ones are served first
    Instant seen{};     // when that fetch ends at the latest
    std::weak_ptr<PendingFetch> fetch;
    absl::node_hash_map<TopicPartition, Subscription> subscriptions;
  };
  struct Group {
    std::shared_ptr<Settings> settings = std::make_shared<Settings>();
    std::optional<Offset> settings_offset;  // of the image that they come from
    absl::btree_map<TopicPartition, std::shared_ptr<Hosted>> partitions;
    std::map<std::string, Member, std::less<>> members;
  };

  void schedule(SharePartition& partition) override;
  void on_change(SharePartition& partition) override;
  void run_scheduled();
  void wake_fetches(Hosted& partition);
  void poll_logs();
  void watch_log(const TopicPartition& id);
  void refresh_settings(std::string_view name, Group& group);

  Member* find_member(const ports::ShareMember& member);
  std::vector<TopicPartition> enroll(const Fetch& fetch);
  // Tries `partitions` from the back.
  void serve(const Fetch& fetch, std::vector<TopicPartition> partitions);
  // Returns the partition if it is still reading.
  Hosted* try_partition(const Fetch& fetch, Member& member, const TopicPartition& id);
  void subscribe(PendingFetch& fetch, Member& member, const TopicPartition& id);
  static void unsubscribe(Member& member, const TopicPartition& id);
  static void drop_subscriptions_before(uint64_t turn, Member& member);
  void cancel_fetch(Member& member);

  void remove(Hosted& partition);
  void sweep();

  ShareHost host_;
  std::function<void(const Fetch&)> proceed_;
  std::shared_ptr<FetchWatch> watch_;
  std::map<std::string, Group, std::less<>> groups_;
  absl::btree_multimap<TopicPartition, Hosted*> by_log_;
  // Those that hear of each change of their log, by its id and their group. The others catch up at a fetch, a scrape or the sweep.
  absl::btree_map<std::pair<TopicPartition, std::string>, Hosted*> attentive_;
  std::set<TopicPartition> unwatched_;  // their logs were offline
  std::vector<std::shared_ptr<Hosted>> scheduled_;
  uint64_t last_turn_ = 0;
  bool closed_ = false;
  io::Timer sweep_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::delivery
