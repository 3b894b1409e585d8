// What a request between nodes says of its sender's cluster; the owner of the metadata log judges it.
#pragma once
#include <string>

#include "api/exchange.h"
#include "ports/metadata_log.h"

namespace moldau::api {

inline constexpr std::string_view kPeerSoftware = "moldau";  // as our nodes name themselves in ApiVersions

template <class Request>
ports::ClusterClaim cluster_claim(Call& call, const Request& request) {
  ports::ClusterClaim claim;
  if (request.cluster_id) claim.cluster_id = std::string(*request.cluster_id);
  claim.of_moldau = call.client().client_software == kPeerSoftware;
  return claim;
}

}  // namespace moldau::api
