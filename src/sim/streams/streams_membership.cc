#include "sim/streams/streams_membership.h"

#include <algorithm>
#include <utility>

namespace moldau::sim {

StreamsMembership::StreamsMembership(StreamsApplication& application, RoutingClient& client,
                                     MemberClaim identity, std::string process)
    : application_(application),
      group_(application.group),
      client_(client),
      claim_(std::move(identity)),
      process_(std::move(process)),
      version_(static_cast<int16_t>(group_.machine.prng.below(2))) {}

StreamsMembership::Request StreamsMembership::heartbeat(int32_t epoch) const {
  Request request{.group_id = group_.id, .member_id = claim_.id, .member_epoch = epoch};
  request.instance_id = claim_.instance_id;
  if (epoch == 0) {
    request.rebalance_timeout_ms = group_.rebalance_timeout_ms;
    request.topology = application_.topology;
    request.process_id = process_;
    request.client_tags.emplace();
  }
  if (!sends_tasks_ || epoch < 0) return request;
  request.active_tasks.emplace();
  request.standby_tasks.emplace();
  request.warmup_tasks.emplace();
  for (const auto& [task, number] : owned_) {
    auto& list = task.is_active ? *request.active_tasks : *request.standby_tasks;
    const std::string_view id =
        application_.topology.subtopologies.at(static_cast<size_t>(task.subtopology)).subtopology_id;
    if (list.empty() || list.back().subtopology_id != id) list.push_back({id, {}});
    list.back().partitions.push_back(task.partition);
  }
  return request;
}

// A late heartbeat can give up a standby task, and commits do not reveal that.
void StreamsMembership::report_held_tasks() {
  const int64_t until = group_.ledger.proved_until(claim_.holdings);
  for (const auto& [task, number] : owned_)
    if (task.is_active || !heartbeat_may_arrive_late_) application_.tasks.on_held(number, until);
}

void StreamsMembership::poll(const Done& done) {
  report_held_tasks();
  client_.send(group_.coordinator, heartbeat(claim_.epoch), version_, [this, done](const Response* response) {
    if (!response) heartbeat_may_arrive_late_ = true;
    sends_tasks_ = error_in(response) != ErrorCode::kNone;
    if (sends_tasks_) {
      on_error(error_in(response));
      return client_.back_off(done);
    }
    claim_.epoch = response->member_epoch;
    if (response->active_tasks && response->standby_tasks)
      assigned_ = assigned_tasks(*response->active_tasks, *response->standby_tasks);
    reconcile();
    done();
  });
}

void StreamsMembership::on_error(ErrorCode error) {
  group_.machine.rare.met("streams heartbeat: " + std::string(error_name(error)));
  if (!group_.must_rejoin_after("StreamsGroupHeartbeat", error)) return;
  claim_.epoch = 0;
  claim_.holdings.clear();
  assigned_.clear();
  owned_.clear();
}

void StreamsMembership::reconcile() {
  const auto is_revoked = [this](const auto& owned) { return !assigned_.contains(owned.first); };
  revoking_ = std::ranges::any_of(owned_, is_revoked) && group_.machine.prng.chance(60);
  if (revoking_) return;
  if (std::erase_if(owned_, is_revoked) > 0) {
    std::erase_if(claim_.holdings, [this](const auto& held) {
      return !owned_.contains({held.first.topic, held.first.index, true});
    });
    group_.machine.rare.met("streams: a member revoked tasks");
    sends_tasks_ = true;
  }
  for (const AssignedTask& task : assigned_) {
    if (owned_.contains(task)) continue;
    owned_[task] = application_.tasks.on_assigned({claim_.id, process_, task}, group_.ledger.now());
    const GroupPartition partition{task.subtopology, task.partition};
    if (task.is_active) claim_.holdings[partition] = group_.ledger.on_assigned(claim_.id, partition);
    group_.machine.rare.met(task.is_active ? "streams: an active task" : "streams: a standby task");
    sends_tasks_ = true;
  }
}

void StreamsMembership::leave(const Done& done) {
  const int32_t epoch = claim_.instance_id && group_.machine.prng.chance(80) ? -2 : -1;
  client_.send(group_.coordinator, heartbeat(epoch), version_, [this, done](const Response* response) {
    if (error_in(response) != ErrorCode::kNone) return client_.back_off(done);
    group_.machine.rare.met("streams: a member left");
    if (!heartbeat_may_arrive_late_) group_.ledger.on_left(claim_.id);
    done();
  });
}

}  // namespace moldau::sim
