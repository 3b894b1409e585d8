// One line of progress for commands that wait for reassignments.
#pragma once
#include <span>
#include <string>

#include "operations/admin/reassignments.h"

namespace moldau::client {

// "3 partitions are moving (orders-0 to broker 4, ...), 12.5 MB left to copy". The size is left out if no broker reports one.
std::string transfer_summary(Cluster& cluster, std::span<const Reassignment> running);

// For Retry::again(), in a command that waits for long: the loss of the broker that it asks passes too, as it then asks another.
inline Error passing(Error error) {
  if (error.code == ErrorCode::kBrokerNotAvailable) error.code = ErrorCode::kNetworkException;
  return error;
}

}  // namespace moldau::client
