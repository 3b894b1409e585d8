// The console's Kafka clients on this machine's threads and sockets.
//
// Each client has a thread of its own, which makes it, runs its calls and destroys it. The thread ends with the client.
// The admin lane makes all decisions (client/pool/schedule.h).
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "client/pool/clients.h"
#include "io/lane.h"
#include "security/tls/settings.h"

namespace moldau::client {

// What the node contributes to the clients of a target.
struct ClientSettings {
  std::optional<tls::Settings> tls;           // its key store is not used
  std::optional<io::Endpoint> local_address;  // where this process reaches its own listener of that name
  size_t descriptors = 0;                     // for all clients together
  std::string software_version;
};

// `settings` runs on the admin lane, for each call.
std::unique_ptr<Clients> make_posix_clients(io::Lane& admin_lane,
                                            std::function<Result<ClientSettings>(const Target&)> settings);

}  // namespace moldau::client
