#include "controller/configs/eligible_leader_configs.h"

#include "controller/configs/topic_configs.h"
#include "protocol/metadata/config_record.h"

namespace moldau {
namespace {
constexpr std::string_view kMinIsrByDefault = "1";
}  // namespace

void add_eligible_leader_configs(const ClusterImage& image, const ControllerOptions& options,
                                 RecordBuffer& records) {
  protocol::ConfigRecord record{.resource_type = static_cast<int8_t>(ConfigType::kBroker), .name = kMinIsr};
  const ConfigValues* of_cluster = image.configs().find(ConfigResourceView{ConfigType::kBroker, ""});
  if ((!of_cluster || !of_cluster->contains(kMinIsr)) && defaults_in_force(image) != Defaults::kMoldau) {
    const auto at = options.broker_configs.find(kMinIsr);
    record.value = at == options.broker_configs.end() ? kMinIsrByDefault : std::string_view(at->second);
    records.add(record, 0);
  }
  record.value = std::nullopt;
  image.configs().for_each([&](const ConfigResource& resource, const ConfigValues& values) {
    if (resource.type != ConfigType::kBroker || resource.name.empty() || !values.contains(kMinIsr)) return;
    record.resource_name = resource.name;
    records.add(record, 0);
  });
}

}  // namespace moldau
