// ImageBrokers: the other brokers as a lane's image has them.
#pragma once
#include <atomic>
#include <memory>

#include "metadata/peers.h"
#include "ports/images.h"
#include "replication/broker_view.h"

namespace moldau {

class ImageBrokers final : public BrokerView {
 public:
  ImageBrokers(const ports::ImagesPort& images, const io::Lane& lane,
               std::shared_ptr<const std::atomic<BrokerId>> slow_broker)
      : images_(images), lane_(lane), slow_broker_(std::move(slow_broker)) {}

  std::optional<BrokerStanding> standing(BrokerId id) const override {
    const BrokerRegistration* broker = images_.current(lane_).broker(id);
    if (!broker) return std::nullopt;
    return BrokerStanding{broker->epoch,
                          broker->fenced,
                          broker->in_controlled_shutdown,
                          broker->rack.value_or(""),
                          runs_moldau(broker->features),
                          slow_broker_->load() == id};
  }

 private:
  const ports::ImagesPort& images_;
  const io::Lane& lane_;
  std::shared_ptr<const std::atomic<BrokerId>> slow_broker_;
};

}  // namespace moldau
