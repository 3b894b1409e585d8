#include "controller/healing/progress.h"

#include <algorithm>

#include "config/value.h"

namespace moldau::healing {
namespace {

std::optional<int64_t> reported_size(std::span<const Disk> disks, const TopicPartition& which) {
  for (const Disk& disk : disks)
    for (const auto& replica : disk.largest)
      if (replica.topic_id == which.topic_id && replica.partition == which.partition.value)
        return replica.size_bytes;
  return std::nullopt;
}

// A user's rate applies instead of that of healing.
int64_t throttle_of(const Pass& pass, BrokerId broker, std::string_view key) {
  const std::string* rate = pass.view.image.config(ConfigType::kBroker, std::to_string(broker.value), key);
  if (!rate) rate = pass.view.image.config(ConfigType::kBroker, "", key);
  return std::max<int64_t>(rate ? config::parse_integer(*rate).value_or(1) : pass.settings.throttle_rate, 1);
}

// Under a throttle, a replica waits while each of the others gets a fetch.
Duration patience(const Pass& pass, BrokerId leader, BrokerId target) {
  constexpr int64_t kFetchBytes = 10 << 20, kMaxMoves = 200;
  const int64_t rate = std::min(throttle_of(pass, leader, "leader.replication.throttled.rate"),
                                throttle_of(pass, target, "follower.replication.throttled.rate"));
  const int64_t moves =
      std::min(std::ssize(pass.journal.moves) + std::ssize(pass.survey.user_moves()), kMaxMoves);
  return std::chrono::minutes(5) + from_ms(1000 * moves * kFetchBytes / rate);
}

}  // namespace

bool is_stuck(Pass& pass, const TopicPartition& which, BrokerId target) {
  const BrokerId leader = pass.partition(which).leader;
  const SurveyedBroker& broker = pass.survey.broker(target.value);
  const std::optional<int64_t> size = broker.down ? std::nullopt : reported_size(broker.disks, which);
  const Instant now = pass.deadlines.now();
  pass.deadlines.has_passed(now + std::chrono::minutes(1));  // a new size causes no pass
  Memory::Progress& last = pass.memory.progress[{which, target}];
  const bool has_excuse =
      leader == kNoBroker || pass.view.is_degraded(leader) || pass.view.is_degraded(target);
  if (!size || has_excuse || last.bytes != size || last.leader != leader) last = {size, leader, now};
  return now - last.since >= patience(pass, leader, target);
}

}  // namespace moldau::healing
