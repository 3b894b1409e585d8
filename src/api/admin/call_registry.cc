#include "api/admin/call_registry.h"

#include "api/access.h"
#include "ports/registry.h"
#include "protocol/messages/call_registry.h"

namespace moldau::api {

void handle_call_registry(Services& services, Call call) {
  const auto request = call.decode<protocol::CallRegistryRequest>();
  if (!request) return;
  if (request->is_forwarded &&
      !require(services, call, AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource))
    return;
  if (!services.registry) return call.refuse_whole({ErrorCode::kBrokerNotAvailable});
  auto client = std::make_shared<ports::Client>(call.client());
  if (request->is_forwarded) {
    client->principal = {std::string(request->principal_type), std::string(request->principal_name)};
    client->address = {std::string(request->client_host), 0};
  }
  // The forwarding broker's own call has no principal.
  if (client->principal.type.empty()) client = nullptr;
  ports::RegistryCall forwarded{std::string(request->method),
                                std::string(request->target),
                                std::string(as_text(request->body)),
                                std::move(client),
                                request->is_forwarded ? std::string(request->client_id) : call.client_id(),
                                request->is_forwarded};
  call.take_frame();
  services.registry->execute(
      std::move(forwarded), [call = std::move(call)](Result<ports::RegistryReply> reply) mutable {
        io::Lane& lane = call.lane();
        lane.run([call = std::move(call), reply = std::move(reply)]() mutable {
          if (!reply) return call.refuse_whole(reply.error());
          call.reply(protocol::CallRegistryResponse{.status = static_cast<int16_t>(reply->status),
                                                    .body = as_bytes(reply->body)});
        });
      });
}

}  // namespace moldau::api
