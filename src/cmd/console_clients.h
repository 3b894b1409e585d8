// Gives the console of a node its Kafka clients.
#pragma once
#include <functional>
#include <memory>

#include "client/pool/clients.h"
#include "server/node.h"

namespace moldau::cmd {

// Makes no thread and opens nothing. `node` is first called with the first call of the console, on the admin lane.
std::unique_ptr<client::Clients> make_console_clients(io::Runtime& runtime,
                                                      std::function<const server::Node&()> node);

}  // namespace moldau::cmd
