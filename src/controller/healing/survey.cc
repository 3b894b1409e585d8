#include "controller/healing/survey.h"

#include <algorithm>
#include <cmath>

#include "config/value.h"
#include "metadata/cordons.h"

namespace moldau::healing {
namespace {

constexpr int64_t kAmpleMarginPercent = 10;

Space space_of(const Disk& disk, int64_t percent, double more_bytes) {
  if (disk.total_bytes <= 0) return Space::kAmple;
  const double free = static_cast<double>(disk.usable_bytes) - more_bytes;
  const auto reserve = static_cast<double>(disk.reserve_bytes);
  if (free < 1.5 * reserve) return Space::kFull;
  if (free < 2 * reserve) return Space::kScarce;
  if (percent == 100) return Space::kAmple;  // only the reserve counts
  if (bytes_above(disk, percent) + more_bytes > 0) return Space::kFilling;
  return bytes_above(disk, percent - kAmpleMarginPercent) + more_bytes > 0 ? Space::kEnough : Space::kAmple;
}

}  // namespace

double bytes_above(const Disk& disk, int64_t percent) {
  if (disk.total_bytes <= 0) return 0;
  return static_cast<double>(disk.total_bytes) * static_cast<double>(100 - percent) / 100 -
         static_cast<double>(disk.usable_bytes);
}

ReplicaList target_of(const PartitionRegistration& partition) {
  if (!partition.is_reassigning()) return partition.replicas;
  return partition.replicas.where(
      [&](int32_t id) { return !partition.removing_replicas.contains(BrokerId(id)); });
}

Survey::Survey(const ControllerView& view, const Settings& settings, const Journal& journal,
               const Memory& memory, Deadlines& deadlines)
    : image_(view.image), disk_percent_(settings.disk_percent) {
  view.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& registration) {
    SurveyedBroker& broker = brokers_[id.value];
    broker.rack = registration.rack.value_or("");
    broker.epoch = registration.epoch.value;
    broker.down = registration.fenced;
    broker.cordoned = is_cordoned(view.image, registration);
    broker.accepts = registration.is_active() && !broker.cordoned && !view.is_degraded(id) &&
                     !view.sessions.is_leaving(id) && !view.sessions.is_shutting_down(id) &&
                     !settings.excluded_brokers.contains(id.value);
    broker.disks = view.sessions.disks_of(id);
    for (const Disk& disk : broker.disks) {
      for (const auto& replica : disk.largest) {
        int64_t& size = sizes_[{replica.topic_id, PartitionId(replica.partition)}];
        size = std::max(size, replica.size_bytes);
      }
    }
  });
  view.image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      count(journal, {id, index}, p);
    });
  });
  for (auto& [id, broker] : brokers_) {
    const auto change = memory.changed_at.find(id);
    const bool changed = change != memory.changed_at.end();
    const Instant since = changed ? change->second : memory.term_start;
    const auto noted = journal.lost.find(id);
    const bool was_lost = !changed && noted != journal.lost.end() && noted->second == broker.epoch;
    broker.excluded = settings.excluded_brokers.contains(id);
    broker.settled = deadlines.has_passed(since + settings.settle_time());
    broker.lost =
        broker.down && !broker.excluded && (was_lost || deadlines.has_passed(since + settings.delay));
  }
}

void Survey::count(const Journal& journal, const TopicPartition& which,
                   const PartitionRegistration& partition) {
  for (const int32_t id : partition.replicas.raw()) {
    if (id < 0) continue;
    if (partition.adding_replicas.contains(BrokerId(id)))
      brokers_[id].incoming_bytes += size_of(which);
    else
      brokers_[id].has_replicas = true;
  }
  totals_.add(target_of(partition).raw(), 1);
  if (!partition.is_reassigning()) return;
  const auto own = journal.moves.find(which);
  if (own == journal.moves.end() || !own->second.is_running(partition)) user_moves_.push_back(which);
}

const ReplicaCounts& Survey::counts_of(const Uuid& topic) const {
  const auto [at, is_new] = topics_.try_emplace(topic);
  ReplicaCounts& counts = at->second;
  if (is_new)
    image_.topic(topic)->partitions.for_each(
        [&](PartitionId /*index*/, const PartitionRegistration& p) { counts.add(target_of(p).raw(), 1); });
  return counts;
}

double Survey::size_of(const TopicPartition& which) const {
  const auto at = sizes_.find(which);
  return at == sizes_.end() ? 0 : static_cast<double>(at->second);
}

Space Survey::space(int32_t id, double more_bytes) const {
  Space worst = Space::kAmple;
  for (const Disk& disk : broker(id).disks)
    worst = std::max(worst, space_of(disk, disk_percent_, more_bytes));
  return worst;
}

double Survey::room(int32_t id) const {
  double least = HUGE_VAL;
  for (const Disk& disk : broker(id).disks) {
    least =
        std::min(least, static_cast<double>(disk.usable_bytes) - 2 * static_cast<double>(disk.reserve_bytes));
    if (disk_percent_ < 100) least = std::min(least, -bytes_above(disk, disk_percent_ - kAmpleMarginPercent));
  }
  return least - broker(id).incoming_bytes;
}

Space Survey::space_with(int32_t id, const TopicPartition& which) const {
  return space(id, broker(id).incoming_bytes + size_of(which));
}

bool Survey::shares_rack(std::span<const int32_t> replicas, size_t place, int32_t id) const {
  for (size_t i = 0; i < replicas.size(); ++i) {
    if (i == place) continue;  // it may be vacant
    const SurveyedBroker& other = broker(replicas[i]);
    if (!other.lost && other.rack == broker(id).rack) return true;
  }
  return false;
}

void Survey::note_target(const TopicPartition& which, std::span<const int32_t> before,
                         std::span<const int32_t> after) {
  counts_of(which.topic_id);
  for (ReplicaCounts* counts : {&totals_, &topics_.at(which.topic_id)}) {
    counts->add(ReplicaList(before).without(BrokerId(kNoReplica)).raw(), -1);
    counts->add(ReplicaList(after).without(BrokerId(kNoReplica)).raw(), 1);
  }
  for (size_t i = 0; i < after.size(); ++i)
    if (after[i] != before[i] && after[i] != kNoReplica)
      brokers_.at(after[i]).incoming_bytes += size_of(which);
}

}  // namespace moldau::healing
