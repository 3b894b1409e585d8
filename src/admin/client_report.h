// The report kClients. Connections that differ only in their port are one client.
#pragma once
#include <span>
#include <vector>

#include "ports/client_sample.h"

namespace moldau::admin {

inline constexpr size_t kMaxReportedClients = 1000;  // those with the most bytes per second

std::string clients_json(std::span<const std::vector<ports::ClientSample>> lanes);

}  // namespace moldau::admin
