#include "client/registry/built_in.h"

#include <algorithm>

#include "client/topics.h"
#include "metadata/features.h"
#include "metadata/topic_names.h"
#include "protocol/messages/call_registry.h"

namespace moldau::registry {
namespace {

// It serves a mirror's copy of _schemas. Without that topic, the call would turn the registry on.
bool has_standby_registry(client::Cluster& cluster) {
  const std::string name(kSchemasTopic);
  const auto topics = client::named_topics(cluster, {&name, 1});
  if (!topics || topics->empty() || topics->front().error != ErrorCode::kNone) return false;
  const auto reply = cluster.ask(protocol::CallRegistryRequest{.method = "GET", .target = "/schemas/types"});
  return reply && reply->message.status == 200;
}

// A cluster that cannot be reached counts as having one, so that the error names the real cause.
bool has_built_in_registry(client::Cluster& cluster) {
  const auto broker = cluster.reachable();
  const auto versions = broker ? cluster.versions_of(*broker) : std::unexpected(broker.error());
  const auto is_on = [](const auto& feature) {
    return feature.name == kRegistryFeature && feature.max_version_level > 0;
  };
  return !versions || std::ranges::any_of((**versions)->finalized_features, is_on) ||
         has_standby_registry(cluster);
}

http::ClientResult call_through(client::Cluster& cluster, const http::ClientRequest& request) {
  const auto reply = cluster.ask(protocol::CallRegistryRequest{
      .method = request.method, .target = request.target, .body = as_bytes(request.body)});
  if (reply && reply->message.error_code == 0)
    return http::Response{reply->message.status, {}, std::string(as_text(reply->message.body))};
  const Error error =
      reply ? client::answer_error("the broker", reply->message.error_code, reply->message.error_message)
            : reply.error();
  if (error.code != ErrorCode::kUnsupportedVersion)
    return std::unexpected(http::ClientError{.message = error.message});
  // As a broker whose registry is off responds.
  return http::Response{
      501,
      {},
      R"({"message":"This broker has no built-in schema registry. Name another with --schema-registry."})"};
}

}  // namespace

Settings settings_of_built_in(client::Cluster& cluster) {
  return built_in_settings([&cluster] { return has_built_in_registry(cluster); });
}

Connect connect_through(client::Cluster& cluster) {
  return [&cluster](const Settings& /*settings*/) -> Result<Connection> {
    return [&cluster](const http::ClientRequest& request) { return call_through(cluster, request); };
  };
}

}  // namespace moldau::registry
