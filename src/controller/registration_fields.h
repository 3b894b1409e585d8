// What a node says of itself when it registers, the same for brokers and controllers: where it listens and which features it
// knows.
#pragma once
#include <string>

#include "base/result.h"
#include "metadata/cluster_image.h"

namespace moldau {

// A Kafka node that reads the registration of a listener without name, host or port, or of a protocol that it doesn't know,
// stops, or ceases to be the active controller.
template <class Request>
Status check_listeners(const Request& request) {
  constexpr int16_t kLastProtocol = 3;  // SASL_SSL
  for (const auto& l : request.listeners) {
    if (l.name.empty() || l.host.empty() || l.port == 0)
      return fail(ErrorCode::kInvalidRegistration, "A listener has no name, no host or no port");
    if (l.security_protocol < 0 || l.security_protocol > kLastProtocol)
      return fail(ErrorCode::kInvalidRegistration, "Listener " + std::string(l.name) +
                                                       " has an unknown security protocol, " +
                                                       std::to_string(l.security_protocol));
  }
  return {};
}

// At a metadata.version of our own that a node doesn't know it would stop at the first record of it. (Of Kafka's levels its own
// planner says what a registration has to be like.)
template <class Features>
Status check_metadata_version(const ClusterImage& image, const Features& features, std::string_view who) {
  const MetadataVersion& version = image.metadata_version();
  const FeatureLevel needed = registered_as(kMetadataVersionFeature, version.level);
  if (needed.name == kMetadataVersionFeature) return {};
  for (const auto& f : features)
    if (f.name == needed.name && f.min_supported_version <= needed.level &&
        f.max_supported_version >= needed.level)
      return {};
  return fail(ErrorCode::kUnsupportedVersion, "Unable to register because the " + std::string(who) +
                                                  " does not support the finalized metadata.version " +
                                                  std::string(version.name) +
                                                  ": only Moldau nodes do. To let Apache Kafka nodes join a "
                                                  "cluster, format it with --release-version 4.4-IV2.");
}

template <class Features>
Status check_release(const Features& features) {
  for (const auto& f : features)
    if (f.name == kMoldauFeature && f.max_supported_version < kLastReleaseLevel)
      return fail(ErrorCode::kUnsupportedVersion,
                  "It runs a release of Moldau before 0.5, which cannot be in one cluster with this release. "
                  "Upgrade all "
                  "nodes to 0.5 first. Or stop all nodes, and start them all with this release.");
  return {};
}

template <class Request, class Record>
void copy_listeners_and_features(const Request& request, Record& record) {
  for (const auto& l : request.listeners)
    record.end_points.push_back(
        {.name = l.name, .host = l.host, .port = l.port, .security_protocol = l.security_protocol});
  for (const auto& f : request.features)
    record.features.push_back({.name = f.name,
                               .min_supported_version = f.min_supported_version,
                               .max_supported_version = f.max_supported_version});
}

}  // namespace moldau
