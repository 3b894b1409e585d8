#include "controller/admin/security_records.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau {
namespace {

Status check_reads_security_records(std::string_view role, BrokerId id, const FeatureRanges& features) {
  const auto own = features.find(kMoldauFeature);
  if (own == features.end() || own->second.max_level >= kMoldauVersionWithSecurity) return {};
  return fail(
      ErrorCode::kUnsupportedVersion,
      fmt::format(
          "{} {} runs a release of Moldau that stops at ACLs, SCRAM credentials and delegation tokens. "
          "Upgrade it first, or unregister it if it is gone for good.",
          role, id.value));
}

}  // namespace

Status check_nodes_read_security_records(const ControllerView& view) {
  const ClusterImage& image = view.image;
  if (!image.security().empty()) return {};  // such a node cannot run in this cluster any more
  Status readable;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (readable) readable = check_reads_security_records("Broker", id, broker.features);
  });
  const std::vector<BrokerId>& voters = view.voters.empty() ? view.options.quorum : view.voters;
  image.controllers().for_each([&](BrokerId id, const ControllerRegistration& controller) {
    // Where a former voter cannot be unregistered, it would block these records for ever.
    const bool counts =
        image.metadata_version().controller_unregistration || std::ranges::find(voters, id) != voters.end();
    if (readable && counts) readable = check_reads_security_records("Controller", id, controller.features);
  });
  return readable;
}

bool has_metadata_version(const ClusterImage& image, std::string_view name) {
  return &image.metadata_version() >= find_metadata_version(name);  // rows are in the order of their levels
}

}  // namespace moldau
