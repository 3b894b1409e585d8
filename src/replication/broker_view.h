// BrokerView: what a leader has to know of the other brokers before it lets them count: who they are by now, and whether
// they may join an ISR. Values of the metadata image; asked on the partition's lane.
#pragma once
#include <optional>
#include <string>

#include "base/ids.h"

namespace moldau {

struct BrokerStanding {
  BrokerEpoch epoch{-1};
  bool fenced = false;
  bool shutting_down = false;
  std::string rack = {};     // empty: none
  bool runs_moldau = false;  // metadata/peers.h
  bool is_slow = false;      // by the controller's last response to a heartbeat
};

class BrokerView {
 public:
  virtual ~BrokerView() = default;
  // nullopt: not registered.
  virtual std::optional<BrokerStanding> standing(BrokerId id) const = 0;
};

class NoBrokers final : public BrokerView {
 public:
  std::optional<BrokerStanding> standing(BrokerId) const override { return std::nullopt; }
};

}  // namespace moldau
