// RequestContext: who sent a request, and where its response goes. It travels with the request through the ports, and through
// an Envelope to the active controller (KIP-590). A value that may move to any lane.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "io/lane.h"
#include "io/transport.h"
#include "ports/kept.h"

namespace moldau {
struct TopicAccess;
namespace quota {
class NodeQuotas;
}
}  // namespace moldau

namespace moldau::ports {

struct Principal {
  std::string type = "User";
  std::string name = "ANONYMOUS";
  bool token_authenticated = false;

  bool operator==(const Principal&) const = default;

  // In an Envelope, as Kafka's DefaultKafkaPrincipalBuilder writes it. Error: PRINCIPAL_DESERIALIZATION_FAILURE.
  std::string serialize() const;
  static Result<Principal> deserialize(Bytes bytes);
};

// What all requests of a connection share. It does not change while one of them is handled.
struct Client {
  Principal principal;
  std::string listener;  // its name, such as PLAINTEXT
  io::Endpoint address;  // the port is 0 if the request came in an Envelope
};

struct RequestContext {
  io::Lane* lane = nullptr;              // where the callback runs
  int16_t version = 0;                   // of the request
  std::shared_ptr<const Client> client;  // null: this node's own request
  std::string client_id;
  int32_t correlation_id = 0;
  quota::NodeQuotas* quotas = nullptr;  // null: this node has no client quota
  // Which topics the client may see or change, where only the port knows the topics. Null: all.
  std::shared_ptr<const TopicAccess> topic_access;

  // As Java writes an address, and as groups store it: /10.0.0.7. Empty for this node.
  std::string client_host() const { return client ? "/" + client->address.host : std::string(); }
  // For log lines: client "orders-app" at 10.0.0.7:51234, or: this node.
  std::string sender_text() const;
};

// Runs once, on the context's lane. An error applies to the whole request.
template <class Response>
using Answer = std::move_only_function<void(Result<Kept<Response>>)>;

}  // namespace moldau::ports
