// Dispatcher: finds the handler of a request. Also the list of what this node really does: ApiVersions
// advertises what stands in the table, nothing else.
#pragma once
#include <span>

#include "api/access_rule.h"
#include "api/call.h"

namespace moldau::api {

struct Services;
using HandlerFunction = void (*)(Services&, Call);

class Route {
 public:
  constexpr Route(protocol::ApiKey api, HandlerFunction handler, AccessRule rule, bool overlaps = false)
      : key(api), access(rule), may_overlap(overlaps), handler_(handler) {}

  protocol::ApiKey key;
  AccessRule access;
  bool may_overlap;  // several of these may be under way on one connection at once

 private:
  friend class Dispatcher;  // no other way leads to a handler
  HandlerFunction handler_;
};

// What a broker's, or a controller's, listener serves; by key.
std::span<const Route> routes(protocol::ListenerKind kind);
const Route* find_route(protocol::ListenerKind kind, int16_t key);  // null: it doesn't serve that

class Dispatcher final : public RequestHandler {
 public:
  Dispatcher(Services& services, protocol::ListenerKind kind) : services_(services), kind_(kind) {}
  void handle(Request request, Responder responder) override;
  bool may_overlap(Bytes frame) const override;

 private:
  Services& services_;
  protocol::ListenerKind kind_;
};

}  // namespace moldau::api
