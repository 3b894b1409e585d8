#include "sim/shares/queue_worker.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/messages/share_group_heartbeat.h"

namespace moldau::sim {

QueueWorker::QueueWorker(QueueContext& queue, std::string name)
    : queue_(queue), name_(std::move(name)), client_(queue.machine) {}

void QueueWorker::start() {
  stopping_ = false;
  begin_run();
}

void QueueWorker::begin_run() {
  member_ = fmt::format("{}-run-{}", name_, ++runs_);
  epoch_ = 0;
  sends_subscription_ = true;
  assigned_.clear();
  sessions_.clear();
  heartbeat();
}

void QueueWorker::step_later() {
  client_.pause(queue_.calm && !assigned_.empty() ? 50 : 250, [this] { step(); });
}

void QueueWorker::step() {
  Prng& prng = queue_.machine.prng;
  if (stopping_) return leave();
  if (queue_.calm || prng.chance(96)) return queue_.now() >= next_heartbeat_ ? heartbeat() : poll();
  switch (prng.below(3)) {
    case 0: return client_.pause(kQueueSessionTimeoutMs * 3 / 2, [this] { poll(); });
    case 1: return end_run();
    default: return leave();
  }
}

void QueueWorker::heartbeat() {
  protocol::ShareGroupHeartbeatRequest request{kQueueGroup, member_, epoch_};
  if (sends_subscription_) request.subscribed_topic_names.emplace().push_back(kQueueTopic);
  client_.send(queue_.coordinator, request, 1, [this](const protocol::ShareGroupHeartbeatResponse* response) {
    const ErrorCode error = error_in(response);
    next_heartbeat_ = queue_.now() + from_ms(assigned_.empty() ? 200 : 700);
    sends_subscription_ = error != ErrorCode::kNone;
    if (error != ErrorCode::kNone) {
      queue_.on_error("share heartbeat", error,
                      {ErrorCode::kUnknownMemberId, ErrorCode::kFencedMemberEpoch,
                       ErrorCode::kGroupIdNotFound, ErrorCode::kUnsupportedVersion});
      if (!is_retriable(error)) {
        epoch_ = 0;
        assigned_.clear();
      }
      return client_.back_off([this] { step(); });
    }
    epoch_ = response->member_epoch;
    if (response->assignment) {
      assigned_.clear();
      for (const auto& topic : response->assignment->topic_partitions)
        assigned_.insert(topic.partitions.begin(), topic.partitions.end());
    }
    poll();
  });
}

void QueueWorker::poll() {
  Prng& prng = queue_.machine.prng;
  for (auto& [host, session] : sessions_)
    if (session.holds_records() && prng.chance(35)) return session.acknowledge([this] { step_later(); });
  if (assigned_.empty()) return step_later();
  const int32_t partition = *std::next(assigned_.begin(), prng.between(0, std::ssize(assigned_) - 1));
  client_.locate(QueueContext::leader_of(partition), [this, partition](const io::Endpoint* leader) {
    if (!leader) return step_later();
    QueueSession& session =
        sessions_.try_emplace(leader->host, queue_, client_, member_, leader->host).first->second;
    session.fetch(partition, assigned_, [this] { step_later(); });
  });
}

void QueueWorker::leave() {
  for (auto& [host, session] : sessions_)
    if (session.is_open()) return session.close([this] { leave(); });
  const protocol::ShareGroupHeartbeatRequest request{kQueueGroup, member_, -1};
  client_.send(queue_.coordinator, request, 1, [this](const protocol::ShareGroupHeartbeatResponse* response) {
    if (error_in(response) == ErrorCode::kNone) queue_.machine.rare.met("share: a member left");
    client_.back_off([this] { end_run(); });
  });
}

void QueueWorker::end_run() {
  client_.disconnect();
  if (stopping_) return member_.clear();
  client_.pause(700, [this] { begin_run(); });
}

}  // namespace moldau::sim
