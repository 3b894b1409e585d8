#include "coordinator/runtime/shard_table.h"

#include <fmt/format.h>

#include <utility>

#include "base/java_text.h"
#include "io/fan_out.h"
#include "replication/partition/partitions.h"

namespace moldau {
namespace {

constexpr Duration kLoadRetryInterval = std::chrono::seconds(1);

}  // namespace

ShardTable::ShardTable(Parts parts, Factory factory)
    : p_(std::move(parts)), factory_(std::move(factory)), lanes_(p_.runtime.lanes().size()) {
  for (LaneState& lane : lanes_) lane.placement = placement_;
}

// ---- routing

const ShardTable::Placement& ShardTable::placement(const io::Lane& from) const {
  ASSERT(from.inside(), "each lane reads its own placement");
  if (&from == &p_.runtime.control_lane()) return *placement_;
  return *lanes_[static_cast<size_t>(from.index())].placement;
}

ShardPlace ShardTable::place(const Placement& placement, PartitionId partition) const {
  return {p_.runtime.lanes()[p_.partitions.lane_of({placement.topic_id, partition})], partition};
}

PartitionId ShardTable::partition_for(const io::Lane& from, const TopicImage& topic,
                                      std::string_view key) const {
  const Placement& own = placement(from);
  // The ids differ only while the lane's image still has a deleted topic.
  const bool known = own.topic_id == topic.id && own.partitions > 0;
  return PartitionId(
      coordinator_partition(key, known ? own.partitions : static_cast<int32_t>(topic.partitions.size())));
}

ShardPlace ShardTable::place_of(io::Lane& from, std::string_view key) const {
  const Placement& own = placement(from);
  if (own.partitions == 0) return {&from, PartitionId(-1)};
  return place(own, PartitionId(coordinator_partition(key, own.partitions)));
}

std::vector<ShardPlace> ShardTable::led_places(const io::Lane& from) const {
  const Placement& own = placement(from);
  std::vector<ShardPlace> places;
  places.reserve(own.led.size());
  for (const auto& [partition, epoch] : own.led)
    places.emplace_back(place(own, partition)).may_be_outdated = true;
  return places;
}

Result<std::shared_ptr<ShardHost>> ShardTable::active_host(const ShardPlace& place) const {
  if (place.partition.value < 0) return fail(ErrorCode::kNotCoordinator);
  const auto& slots = lanes_[static_cast<size_t>(place.lane->index())].slots;
  const auto at = slots.find(place.partition);
  if (at == slots.end() || !at->second.host) return fail(ErrorCode::kNotCoordinator);
  if (const ErrorCode error = at->second.host->availability(); error != ErrorCode::kNone) return fail(error);
  if (!place.may_be_outdated && at->second.host->is_cut_off()) return fail(ErrorCode::kNotCoordinator);
  return at->second.host;
}

void ShardTable::write_marker(io::Lane& from, PartitionId partition, const TransactionMarker& marker,
                              std::move_only_function<void(ErrorCode)> done) {
  const ShardPlace at = place(placement(from), partition);
  at.lane->run([this, &from, at, marker, done = std::move(done)]() mutable {
    auto reply = [&from, done = std::move(done)](ErrorCode error) mutable {
      from.run([done = std::move(done), error]() mutable { done(error); });
    };
    const auto host = active_host(at);
    if (!host) return reply(host.error().code);
    (*host)->end_transaction(marker, std::move(reply));
  });
}

// ---- on the control lane

void ShardTable::apply(const ImageChange& change) {
  ASSERT(p_.runtime.control_lane().inside(), "images arrive on the control lane");
  if (closed_) return;
  const auto next = std::make_shared<Placement>();
  if (const TopicImage* topic = change.image->topic(p_.topic)) {
    const bool known = topic->id == placement_->topic_id && placement_->partitions > 0;
    if (known) warn_if_grown(*topic, placement_->partitions);
    seen_partitions_ = topic->partitions.size();
    next->topic_id = topic->id;
    next->partitions = known ? placement_->partitions : static_cast<int32_t>(seen_partitions_);
    topic->partitions.for_each([&](PartitionId id, const PartitionRegistration& registration) {
      if (registration.leader == p_.self) next->led.emplace(id, registration.leader_epoch);
    });
  }
  placement_ = next;
  for (size_t lane = 0; lane < lanes_.size(); ++lane) {
    p_.runtime.lanes()[lane]->run([this, lane, next, change] {
      LaneState& state = lanes_[lane];
      state.placement = next;
      state.newest = change;
      for (const auto& [partition, slot] : state.slots)
        if (slot.host) slot.host->on_image(change);
      follow_placement(lane);
    });
  }
}

void ShardTable::warn_if_grown(const TopicImage& topic, int32_t used) {
  if (seen_partitions_ == topic.partitions.size()) return;
  p_.runtime.logger().warn(
      "coordinator",
      fmt::format("{} now has {} partitions. This broker uses the first {} until it restarts. {}", topic.name,
                  topic.partitions.size(), used, p_.growth_warning));
}

void ShardTable::close(io::Task done) {
  ASSERT(p_.runtime.control_lane().inside(), "the table is closed on the control lane");
  closed_ = true;
  placement_ = std::make_shared<Placement>(placement_->topic_id, placement_->partitions);
  io::fan_out(
      p_.runtime.control_lane(), p_.runtime.lanes(),
      [this, none_led = placement_](size_t lane, io::Task finished) {
        lanes_[lane].placement = none_led;
        follow_placement(lane);
        finished();
      },
      std::move(done));
}

// ---- on a shard's lane

// A new leader epoch gets a new shard, because another leader may have written in between.
void ShardTable::follow_placement(size_t lane) {
  LaneState& state = lanes_[lane];
  const Placement& wanted = *state.placement;
  for (auto at = state.slots.begin(); at != state.slots.end();) {
    const auto led = wanted.led.find(at->first);
    if (at->second.topic_id == wanted.topic_id && led != wanted.led.end() &&
        led->second == at->second.epoch) {
      ++at;
      continue;
    }
    const std::shared_ptr<ShardHost> host = std::move(at->second.host);
    at = state.slots.erase(at);
    if (host) host->unload();
  }
  for (const auto& [partition, epoch] : wanted.led) {
    if (p_.partitions.lane_of({wanted.topic_id, partition}) != lane || state.slots.contains(partition))
      continue;
    state.slots.emplace(partition, Slot{wanted.topic_id, epoch, nullptr, {}});
    load(lane, partition);
  }
}

// On a full disk the partition's log may not exist yet. This tries again until the slot is removed.
void ShardTable::load(size_t lane, PartitionId partition) {
  LaneState& state = lanes_[lane];
  Slot& slot = state.slots.at(partition);
  io::Lane& own = *p_.runtime.lanes()[lane];
  const std::shared_ptr<Partition> hosted = p_.partitions.lane(lane).find({slot.topic_id, partition});
  if (!hosted || !hosted->has_log() || !hosted->leads()) {
    slot.retry = own.after(kLoadRetryInterval, [this, lane, partition] { load(lane, partition); });
    return;
  }
  slot.host = std::make_shared<ShardHost>(p_.runtime, own, hosted, p_.options);
  slot.host->load(factory_({hosted->identity().text(), partition, state.placement->partitions, slot.epoch,
                            lane, hosted->log().log_end()}),
                  state.newest);
}

}  // namespace moldau
