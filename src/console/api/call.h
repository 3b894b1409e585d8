// Call: one call of the console's JSON API, as its handler sees it. console/openapi.yaml describes the calls.
//
// A handler is sequential code, like a command: it sends Kafka requests as the logged-in user and waits for the responses.
// Its results come only from those responses, so it cannot show more than the ACLs allow.
// Owner: the thread of the call's client.
#pragma once
#include <map>
#include <string>

#include "base/json/json.h"
#include "client/cluster.h"
#include "formats/serde/serde.h"

namespace moldau {
class ClusterImage;
}

namespace moldau::console {

using Parameters = std::map<std::string, std::string, std::less<>>;

struct Call {
  client::Cluster& cluster;
  const ClusterImage&
      image;  // this node's, only to find out what other nodes support and which requests are needless
  Parameters parameters;  // of the path and the query, decoded
  json::Value body;       // null if there is none
  WallMs now = 0;
  registry::Serde* serde = nullptr;
};

}  // namespace moldau::console
