#include "share/driver/shares.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "replication/partition/scatter.h"
#include "share/driver/share_lane.h"

namespace moldau::delivery {

struct Shares::PerLane {
  struct Caller {
    std::shared_ptr<PendingFetch> fetch;
    FetchDone done;
    io::Timer timer = {};
  };

  PerLane(Shares& shares, ShareHost host)
      : lane(host.lane),
        windows(std::move(host), [&shares](const ShareLane::Fetch& fetch) { shares.proceed(fetch); }) {}

  io::Lane& lane;
  ShareLane windows;
  std::map<uint64_t, Caller> callers;  // of the fetches that began on this lane
  uint64_t last_number = 0;
};

Shares::Shares(const Parts& parts) : parts_(parts), settings_(parts.given, parts.self) {
  for (size_t i = 0; i < parts.partitions.lanes(); ++i) {
    PartitionLane& lane = parts.partitions.lane(i);
    lanes_.push_back(
        std::make_unique<PerLane>(*this, ShareHost{lane.lane(), parts.runtime.logger(), lane, parts.images,
                                                   settings_, parts.state, parts.dead_letters, last_attempts_,
                                                   [this](const SharePartitionKey& key, std::string text) {
                                                     report_stuck(key, std::move(text));
                                                   },
                                                   std::bind_front(&Shares::report_state, this)}));
  }
}

Shares::~Shares() = default;

// ---- fetches

void Shares::fetch(io::Lane& from, ports::ShareFetch request, FetchDone done) {
  std::vector<PendingFetch::LaneVisit> visits;
  for (const TopicPartition& id : std::exchange(request.partitions, {})) {
    const size_t lane = parts_.partitions.lane_of(id);
    auto visit = std::ranges::find(visits, lane, &PendingFetch::LaneVisit::lane);
    if (visit == visits.end()) visit = visits.insert(visit, PendingFetch::LaneVisit{lane});
    visit->partitions.push_back(id);
  }
  const auto index = static_cast<size_t>(from.index());
  PerLane& origin = *lanes_.at(index);
  const uint64_t number = ++origin.last_number;
  const auto fetch = std::make_shared<PendingFetch>(std::move(request), std::move(visits),
                                                    PendingFetch::Origin{index, number}, from.clock().now());
  origin.callers.emplace(number, PerLane::Caller{fetch, std::move(done)});
  proceed(fetch);
  check_deadline(origin, number);
}

void Shares::proceed(const std::shared_ptr<PendingFetch>& fetch) {
  switch (fetch->advance(parts_.runtime.clock().now())) {
    case PendingFetch::Next::kWait: return;
    case PendingFetch::Next::kVisit: {
      PerLane& next = *lanes_[fetch->visit().lane];
      return next.lane.post([&next, fetch] { next.windows.visit(fetch); });
    }
    case PendingFetch::Next::kRespond: {
      PerLane& origin = *lanes_[fetch->origin().lane];
      return origin.lane.post([&origin, number = fetch->origin().number] {
        auto caller = origin.callers.extract(number);
        caller.mapped().done(caller.mapped().fetch->take_results());
      });
    }
  }
}

void Shares::check_deadline(PerLane& origin, uint64_t number) {
  PerLane::Caller& caller = origin.callers.at(number);
  const Instant now = origin.lane.clock().now();
  const Instant deadline = caller.fetch->deadline();
  if ((now >= deadline || caller.fetch->is_abandoned()) && caller.fetch->claim()) proceed(caller.fetch);
  // The lane that runs the fetch may still extend a deadline that has passed.
  const Instant next =
      now >= deadline ? now + PendingFetch::kBusyWait : std::min(deadline, now + ports::kClientCheckInterval);
  caller.timer = origin.lane.at(next, [this, &origin, number] { check_deadline(origin, number); });
}

void Shares::cancel(const std::shared_ptr<PendingFetch>& fetch) {
  fetch->cancel();
  if (fetch->claim()) proceed(fetch);
}

void Shares::wake(const ports::ShareMember& member) {
  for (const auto& each : lanes_) each->lane.post([&own = *each, member] { own.windows.wake(member); });
}

// ---- acknowledgements

void Shares::acknowledge(io::Lane& from, ports::ShareMember member,
                         std::vector<ports::ShareAcknowledgements> parts, AcknowledgeDone done) {
  struct LaneResults {
    std::vector<Status> results;
    size_t missing;
    AcknowledgeDone done;
  };
  PartsByLane by_lane = split(parts, parts_.partitions);
  const size_t count = parts.size();
  scatter<Status>(
      from, parts_.partitions, std::move(by_lane), count, std::move(done),
      [this, member = std::move(member), parts = std::move(parts)](
          PartitionLane& partitions, const PartitionLane::Indexes& indexes, AcknowledgeDone lane_done) {
        PerLane& own = *lanes_[static_cast<size_t>(partitions.lane().index())];
        const auto all = std::make_shared<LaneResults>(
            LaneResults{std::vector<Status>(indexes.size()), indexes.size(), std::move(lane_done)});
        for (size_t i = 0; i < indexes.size(); ++i) {
          own.windows.acknowledge(member, parts[indexes[i]], [&own, all, i](Status status) {
            all->results[i] = std::move(status);
            if (--all->missing == 0) own.lane.post([all] { all->done(std::move(all->results)); });
          });
        }
      });
}

void Shares::release(io::Lane& from, ports::ShareMember member) {
  // A fetch that is between two lanes must not acquire records after the release.
  for (const auto& [number, caller] : lanes_.at(static_cast<size_t>(from.index()))->callers) {
    const ports::ShareMember& fetching = caller.fetch->request().member;
    if (fetching.id == member.id && fetching.group == member.group) cancel(caller.fetch);
  }
  for (const auto& each : lanes_) each->lane.run([&own = *each, member] { own.windows.release(member); });
}

int32_t Shares::lock_duration_ms(const io::Lane& lane, std::string_view group) const {
  return static_cast<int32_t>(to_ms(settings_.lock_duration(parts_.images.current(lane), group)));
}

// ---- reports

LaneSample Shares::sample(size_t lane) {
  return lanes_[lane]->windows.sample();
}

void Shares::report_stuck(const SharePartitionKey& key, std::string text) {
  parts_.runtime.control_lane().post([this, key, text = std::move(text)]() mutable {
    if (text.empty())
      stuck_.erase(key);
    else
      stuck_[key] = std::move(text);
  });
}

void Shares::report_state(const SharePartitionKey& key, std::string text) {
  parts_.runtime.control_lane().post([this, key, text = std::move(text)] {
    if (stalled_.note(key, text, parts_.runtime.clock().now()))
      parts_.runtime.logger().limited(io::Level::kWarn, "broker", text);
  });
}

std::vector<std::string> Shares::stalled_queues() const {
  return stalled_.messages(parts_.runtime.clock().now());
}

std::vector<std::string> Shares::stuck_dead_letters() const {
  constexpr size_t kMaxListed = 5;
  std::vector<std::string> messages;
  for (auto at = stuck_.begin(); at != stuck_.end() && messages.size() < kMaxListed; ++at)
    messages.push_back(at->second);
  if (stuck_.size() > kMaxListed)
    messages.push_back(
        fmt::format("{} share partitions in all cannot write their dead letters", stuck_.size()));
  return messages;
}

void Shares::close() {
  for (const auto& each : lanes_) {
    each->lane.run([this, &own = *each] {
      own.windows.close();
      for (auto& [number, caller] : own.callers) {
        caller.timer.cancel();
        cancel(caller.fetch);
      }
    });
  }
}

}  // namespace moldau::delivery
