#include "api/cluster/lost_leaders.h"

namespace moldau::api {

void LostLeaders::on_lost(BrokerId leader, const ClusterImage& image, Instant now) {
  std::erase_if(losses_, [&](const auto& entry) {
    const BrokerRegistration* broker = image.broker(entry.first);
    return !broker || broker->epoch != entry.second.epoch;
  });
  if (const BrokerRegistration* broker = image.broker(leader))
    losses_.try_emplace(leader, Loss{broker->epoch, now});
}

std::vector<BrokerId> LostLeaders::awaited(const ClusterImage& image, Instant now) const {
  return lost_after(now - kAwaited, image, false);
}

std::vector<BrokerId> LostLeaders::listed(const ClusterImage& image, Instant now) const {
  return lost_after(now - kListed, image, true);
}

std::vector<BrokerId> LostLeaders::lost_after(Instant since, const ClusterImage& image, bool fenced) const {
  std::vector<BrokerId> found;
  for (const auto& [id, loss] : losses_) {
    if (loss.at <= since) continue;
    const BrokerRegistration* broker = image.broker(id);
    if (broker && broker->epoch == loss.epoch && broker->fenced == fenced && !broker->in_controlled_shutdown)
      found.push_back(id);
  }
  return found;
}

}  // namespace moldau::api
