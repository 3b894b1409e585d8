// RegistryPort: the built-in schema registry, wherever its leader is. A call is a request of its HTTP API.
#pragma once
#include <functional>
#include <string>

#include "ports/request_context.h"

namespace moldau::ports {

struct RegistryCall {
  std::string method;
  std::string target;  // the path and the query
  std::string body;
  std::shared_ptr<const Client> client;  // null: this node itself, which may do everything
  std::string client_id;
  bool is_forwarded = false;  // by another broker, so only this broker's shard may serve it
};

struct RegistryReply {
  int status = 200;
  std::string body;
};

class RegistryPort {
 public:
  using Done = std::move_only_function<void(Result<RegistryReply>)>;

  virtual ~RegistryPort() = default;
  // Any thread may call it. `done` runs on a data lane, unless the node stops first. Only a forwarded call fails: with
  // NOT_COORDINATOR, if it may be sent again.
  virtual void execute(RegistryCall call, Done done) = 0;
};

}  // namespace moldau::ports
