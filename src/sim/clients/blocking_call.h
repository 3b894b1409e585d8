// One request on a connection of its own, for tests and scripts that run between two events of the world.
#pragma once
#include <utility>

#include "sim/clients/client_world.h"
#include "sim/clients/kafka_connection.h"
#include "sim/sim_world.h"

namespace moldau::sim {

// Runs the world until the response arrives. Nullopt if the connection fails or `run_until` gives up.
template <class Request>
std::optional<Reply<typename Request::Response>> blocking_call(SimNode& client, io::Endpoint to,
                                                               const Request& request, int16_t version,
                                                               const RunUntil& run_until) {
  using Result = std::optional<Reply<typename Request::Response>>;
  struct Call {
    std::shared_ptr<KafkaConnection> connection;
    Result result;
    bool done = false;
  };
  const auto state = std::make_shared<Call>();
  auto on_open = [state, &request, version](const std::shared_ptr<KafkaConnection>& connection) {
    if (!connection) state->done = true;
    if (state->done) return;  // `request` may be gone
    state->connection = connection;
    state->connection->call(request, version, [state](Result result) {
      state->result = std::move(result);
      state->done = true;
    });
  };
  client.post([&client, to = std::move(to), on_open] {
    KafkaConnection::open(client.runtime(), *client.runtime().lanes().front(), to, on_open);
  });
  run_until([&] { return state->done; });
  state->done = true;
  if (state->connection) std::exchange(state->connection, nullptr)->close();
  return std::move(state->result);
}

}  // namespace moldau::sim
