#include "share/driver/share_lane.h"

#include <algorithm>
#include <utility>

#include "replication/partition/partition_lane.h"

namespace moldau::delivery {

ShareLane::ShareLane(ShareHost host, std::function<void(const Fetch&)> proceed)
    : host_(std::move(host)),
      proceed_(std::move(proceed)),
      watch_(std::make_shared<FetchWatch>(host_.lane, kNoBroker)) {
  watch_->begin_fetch({});  // never ends, so the partitions keep the watch listed
}

// ---- changes

void ShareLane::schedule(SharePartition& partition) {
  if (std::exchange(static_cast<Hosted&>(partition).scheduled, true)) return;
  if (scheduled_.empty()) host_.lane.post(lifetime_.guard([this] { run_scheduled(); }));
  scheduled_.push_back(std::static_pointer_cast<Hosted>(partition.shared_from_this()));
}

void ShareLane::on_change(SharePartition& partition) {
  for (Subscription* subscription : static_cast<Hosted&>(partition).subscriptions) {
    subscription->pending = true;
    subscription->offered = false;
  }
  schedule(partition);
}

void ShareLane::run_scheduled() {
  for (const std::shared_ptr<Hosted>& partition : std::exchange(scheduled_, {})) {
    partition->scheduled = false;
    if (partition->group) refresh_settings(partition->key().group, *partition->group);
    partition->advance();
    if (partition->end()) remove(*partition);
    wake_fetches(*partition);
  }
}

void ShareLane::wake_fetches(Hosted& partition) {
  const auto has_result = [&] {
    const SharePartition::Supply supply = partition.supply();
    return supply != SharePartition::Supply::kNothing && supply != SharePartition::Supply::kBusy;
  };
  for (uint64_t last = 0; has_result();) {
    // One fetch's read has counted the bytes for all that wait for more than min_bytes.
    const std::optional<int64_t> measured = partition.measured_bytes();
    const Subscription* oldest = nullptr;
    for (Subscription* each : partition.subscriptions) {
      if (each->offered || each->turn != each->member->turn || each->turn <= last ||
          each->member->fetch.expired())
        continue;
      const Fetch fetch = measured ? each->member->fetch.lock() : nullptr;
      if (fetch && fetch->waits_despite(partition.key().partition, *measured))
        each->offered = true;
      else if (!oldest || each->turn < oldest->turn)
        oldest = each;
    }
    if (!oldest) return;
    last = oldest->turn;
    if (const Fetch fetch = oldest->member->fetch.lock(); fetch && fetch->claim())
      serve(fetch, {partition.key().partition});
  }
}

void ShareLane::poll_logs() {
  std::vector<TopicPartition> changed;
  watch_->take_changed(changed);
  for (const TopicPartition& id : changed) {
    if (by_log_.contains(id)) watch_log(id);
    for (auto at = attentive_.lower_bound({id, {}}); at != attentive_.end() && at->first.first == id;) {
      on_change(*at->second);
      at = at->second->subscriptions.empty() ? attentive_.erase(at) : std::next(at);
    }
  }
  watch_->wait(1, lifetime_.guard([this] { poll_logs(); }));
}

void ShareLane::watch_log(const TopicPartition& id) {
  const std::shared_ptr<Partition> partition = host_.partitions.find(id);
  if (!partition)
    unwatched_.insert(id);
  else if (watch_->before_read(id))
    partition->watches().add_watch(watch_);
}

void ShareLane::refresh_settings(std::string_view name, Group& group) {
  const ClusterImage& image = host_.image();
  if (std::exchange(group.settings_offset, image.offset()) == image.offset()) return;
  Settings settings = host_.settings.resolve(image, name);
  if (settings == *group.settings) return;
  *group.settings = std::move(settings);
  for (const auto& [id, partition] : group.partitions) on_change(*partition);
}

// ---- fetches

ShareLane::Member* ShareLane::find_member(const ports::ShareMember& member) {
  const auto group = groups_.find(member.group);
  if (group == groups_.end()) return nullptr;
  const auto found = group->second.members.find(member.id);
  return found == group->second.members.end() ? nullptr : &found->second;
}

void ShareLane::visit(const Fetch& fetch) {
  PendingFetch::LaneVisit& visit = fetch->visit();
  if (closed_)
    for (const TopicPartition& id : visit.partitions)
      fetch->add_error(id, {ErrorCode::kNotLeaderOrFollower, {}});
  if (closed_ || fetch->is_abandoned()) return proceed_(fetch);
  poll_logs();
  std::vector<TopicPartition> partitions =
      std::exchange(visit.enrolled, true) ? visit.partitions : enroll(fetch);
  std::ranges::reverse(partitions);
  serve(fetch, std::move(partitions));
}

void ShareLane::wake(const ports::ShareMember& member) {
  const Member* known = closed_ ? nullptr : find_member(member);
  const Fetch fetch = known ? known->fetch.lock() : nullptr;
  if (!fetch || !fetch->claim()) return;
  fetch->begin_round();
  proceed_(fetch);
}

// Makes it the member's current fetch. Returns the partitions that are worth trying.
std::vector<TopicPartition> ShareLane::enroll(const Fetch& fetch) {
  const ports::ShareMember& name = fetch->request().member;
  if (!sweep_timer_) sweep_timer_ = host_.lane.after(kSweepInterval, [this] { sweep(); });
  Group& group = groups_[name.group];
  refresh_settings(name.group, group);
  Member& member = group.members[name.id];
  cancel_fetch(member);
  member.fetch = fetch;
  member.turn = ++last_turn_;
  if (member.holder == Holder()) member.holder = Holder(member.turn);
  const bool was_absent = host_.now() - std::exchange(member.seen, fetch->deadline()) > kAbsence;

  std::vector<TopicPartition> pending;
  size_t kept = 0;
  for (const TopicPartition& id : fetch->visit().partitions) {
    const auto found = member.subscriptions.find(id);
    if (found != member.subscriptions.end()) {
      Subscription& subscription = found->second;
      ++kept;
      subscription.turn = member.turn;
      subscription.offered = false;
      if (was_absent) subscription.partition->verify(kAbsence);
      if (!subscription.pending) continue;
    }
    pending.push_back(id);
  }
  if (kept < member.subscriptions.size()) drop_subscriptions_before(member.turn, member);
  return pending;
}

void ShareLane::serve(const Fetch& fetch, std::vector<TopicPartition> partitions) {
  Member* member = find_member(fetch->request().member);
  if (closed_ || !member || member->fetch.lock() != fetch) {
    fetch->cancel();
    return proceed_(fetch);
  }
  while (!partitions.empty() && fetch->wants_more()) {
    Hosted* reading = try_partition(fetch, *member, partitions.back());
    partitions.pop_back();
    if (reading)
      return reading->after_read(
          [this, fetch, rest = std::move(partitions)]() mutable { serve(fetch, std::move(rest)); });
  }
  proceed_(fetch);
}

ShareLane::Hosted* ShareLane::try_partition(const Fetch& fetch, Member& member, const TopicPartition& id) {
  const auto found = member.subscriptions.find(id);
  if (found == member.subscriptions.end()) {
    subscribe(*fetch, member, id);
    return nullptr;
  }
  Subscription& subscription = found->second;
  if (!subscription.pending) return nullptr;
  if (unwatched_.erase(id) > 0) watch_log(id);
  Hosted& partition = *subscription.partition;
  switch (partition.supply()) {
    case SharePartition::Supply::kNothing: subscription.pending = false; break;
    case SharePartition::Supply::kBusy:
      subscription.offered = false;
      fetch->note_busy_partition();
      break;
    case SharePartition::Supply::kRecords:
      subscription.offered = true;
      partition.read(fetch, member.holder);
      return partition.is_reading() ? &partition : nullptr;
    case SharePartition::Supply::kOffline:
      subscription.offered = true;
      fetch->add_error(id, {host_.partitions.error_of_missing(id), {}});
      break;
    case SharePartition::Supply::kClosed: {
      const Error why = *partition.end();
      unsubscribe(member, id);
      if (why.code == ErrorCode::kFencedStateEpoch || why.code == ErrorCode::kNotLeaderOrFollower)
        subscribe(*fetch, member, id);
      else
        fetch->add_error(id, consumer_error(why));
    }
  }
  return nullptr;
}

void ShareLane::subscribe(PendingFetch& fetch, Member& member, const TopicPartition& id) {
  const std::shared_ptr<Partition> log = host_.partitions.find(id);
  const ErrorCode error =
      log ? log->role().check_leader(kNoLeaderEpoch) : host_.partitions.error_of_missing(id);
  if (error != ErrorCode::kNone) return fetch.add_error(id, {error, {}});
  if (!log->has_log() || log->role().is_cut_off())
    return fetch.add_error(id, {ErrorCode::kNotLeaderOrFollower, {}});

  const std::string& name = fetch.request().member.group;
  Group& group = groups_.at(name);
  if (const auto old = group.partitions.find(id); old != group.partitions.end() && old->second->end())
    remove(*old->second);
  std::shared_ptr<Hosted>& partition = group.partitions[id];
  if (!partition) {
    SharePartition::Listener& listener = *this;
    partition = std::make_shared<Hosted>(host_, listener, SharePartitionKey{name, id}, group.settings,
                                         log->role().epoch());
    partition->group = &group;
    if (!by_log_.contains(id)) watch_log(id);
    by_log_.emplace(id, partition.get());
  }
  Subscription& subscription = member.subscriptions[id];
  subscription = {.turn = member.turn, .member = &member, .partition = partition};
  partition->subscriptions.push_back(&subscription);
  attentive_[{id, name}] = partition.get();
  partition->verify();
  fetch.note_busy_partition();
}

void ShareLane::unsubscribe(Member& member, const TopicPartition& id) {
  const auto found = member.subscriptions.find(id);
  std::erase(found->second.partition->subscriptions, &found->second);
  member.subscriptions.erase(found);
}

// Keeps those in which the member holds records, so that release() finds them.
void ShareLane::drop_subscriptions_before(uint64_t turn, Member& member) {
  std::vector<TopicPartition> unused;
  for (const auto& [id, subscription] : member.subscriptions)
    if (subscription.turn < turn && !subscription.partition->holds(member.holder)) unused.push_back(id);
  for (const TopicPartition& id : unused) unsubscribe(member, id);
}

void ShareLane::cancel_fetch(Member& member) {
  const Fetch fetch = std::exchange(member.fetch, {}).lock();
  if (!fetch) return;
  fetch->cancel();
  if (fetch->claim()) proceed_(fetch);
}

// ---- acknowledgements

void ShareLane::acknowledge(const ports::ShareMember& member, const ports::ShareAcknowledgements& part,
                            StoredWindow::Done done) {
  const auto group = groups_.find(member.group);
  if (group == groups_.end()) return done(fail(ErrorCode::kUnknownTopicOrPartition));
  const auto partition = group->second.partitions.find(part.partition);
  if (partition == group->second.partitions.end()) return done(fail(ErrorCode::kUnknownTopicOrPartition));
  refresh_settings(member.group, group->second);
  const Member* known = find_member(member);
  partition->second->acknowledge(known ? known->holder : Holder(), part.batches, std::move(done));
}

void ShareLane::release(const ports::ShareMember& member) {
  Member* known = find_member(member);
  if (!known) return;
  cancel_fetch(*known);
  Group& group = groups_.at(member.group);
  refresh_settings(member.group, group);
  std::vector<TopicPartition> ids;
  ids.reserve(known->subscriptions.size());
  for (const auto& [id, subscription] : known->subscriptions) ids.push_back(id);
  std::ranges::sort(ids);  // a simulator seed must replay
  for (const TopicPartition& id : ids) {
    known->subscriptions.at(id).partition->release(known->holder);
    unsubscribe(*known, id);
  }
  group.members.erase(member.id);
  if (group.members.empty() && group.partitions.empty()) groups_.erase(member.group);
}

// ---- maintenance

// Its subscribers keep a closed partition until they have fetched its error.
void ShareLane::remove(Hosted& partition) {
  Group* group = std::exchange(partition.group, nullptr);
  if (!group) return;
  const SharePartitionKey key = partition.key();
  attentive_.erase({key.partition, key.group});
  const auto [first, end] = by_log_.equal_range(key.partition);
  by_log_.erase(std::find_if(first, end, [&](const auto& entry) { return entry.second == &partition; }));
  if (!by_log_.contains(key.partition)) {
    watch_->forget(key.partition);
    unwatched_.erase(key.partition);
  }
  group->partitions.erase(key.partition);
  if (group->members.empty() && group->partitions.empty()) groups_.erase(key.group);
}

void ShareLane::sweep() {
  host_.slicer.clear();
  std::vector<ports::ShareMember> absent;
  for (auto& [name, group] : groups_) {
    for (auto& [id, member] : group.members) {
      if (!member.fetch.expired() || host_.now() - member.seen < kSweepInterval) continue;
      drop_subscriptions_before(member.turn + 1, member);
      if (member.subscriptions.empty()) absent.push_back({name, id});
    }
  }
  for (const ports::ShareMember& member : absent) release(member);
  const bool disabled = host_.image().feature_level(kShareFeature) == 0;
  for (const auto& [id, partition] : by_log_) {
    if (disabled) partition->close({ErrorCode::kNotLeaderOrFollower, {}});
    if (partition->subscriptions.empty()) partition->verify();
  }
  sweep_timer_ = groups_.empty() ? io::Timer() : host_.lane.after(kSweepInterval, [this] { sweep(); });
}

LaneSample ShareLane::sample() {
  LaneSample sample{host_.counts, host_.state_failures};
  if (!by_log_.empty()) poll_logs();
  for (const auto& [id, partition] : by_log_) {
    std::optional<WindowSample> window = partition->sample();
    if (!window) continue;
    // The age must not go on rising after the group was deleted.
    if (window->oldest_age_ms > 0 && partition->subscriptions.empty()) partition->verify(kAbsence);
    sample.windows.push_back(*std::move(window));
  }
  return sample;
}

void ShareLane::close() {
  closed_ = true;
  sweep_timer_.cancel();
  for (const auto& [id, partition] : by_log_)
    partition->close({ErrorCode::kNotLeaderOrFollower, "The broker is shutting down."});
}

}  // namespace moldau::delivery
