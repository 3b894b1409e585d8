#include "net/descriptor_shares.h"

#include <algorithm>

namespace moldau::net {
namespace {

constexpr int64_t kOwnFiles = 24;   // standard streams, listeners, locks, the metadata log, the pool's files
constexpr int64_t kOwnPerLane = 4;  // its reactor
constexpr int64_t kMaxAdmin = 64;
constexpr int64_t kMinShare = 2;  // a node works, slowly, under any limit that lets it start

SocketShare split_sockets(int64_t sockets, int64_t reserve) {
  return {std::max(sockets - reserve, kMinShare), std::max(reserve, kMinShare)};
}

}  // namespace

DescriptorShares DescriptorShares::of(const Node& node) {
  DescriptorShares shares;
  if (node.limit == 0) return shares;
  auto left = static_cast<int64_t>(std::min<size_t>(node.limit, kUnlimitedDescriptors));
  if (node.is_broker) left -= static_cast<int64_t>(node.log_files);
  left -= std::min(left / 2, kOwnFiles + kOwnPerLane * static_cast<int64_t>(node.lanes) + left / 16);
  shares.admin = std::clamp(left / 16, kMinShare, kMaxAdmin);
  shares.response_files = node.is_broker ? std::max(left / 8, kMinShare) : 0;
  shares.registry = node.has_registry ? std::clamp(left / 5, kMinShare, kMaxRegistryConnections) : 0;
  left -= shares.admin + shares.response_files + shares.registry;
  // Each other node of the cluster has about seven connections to the active controller.
  int64_t of_controller = node.is_controller ? left : 0;
  if (node.is_broker) of_controller = std::min(of_controller / 3, 24 + of_controller / 4);
  shares.controller = split_sockets(of_controller, of_controller / 2 + of_controller / 4);
  left -= of_controller;
  shares.broker = split_sockets(left, std::min(left / 6, 8 + left / 16));
  return shares;
}

}  // namespace moldau::net
