#include "controller/configs/validation_keys.h"

#include <fmt/format.h>

#include "metadata/peers.h"
#include "metadata/schemas_topic.h"

namespace moldau {

Status check_validation_keys(const ClusterImage& image, const config::Properties& after) {
  constexpr int16_t kFirstLevelWithValidation = 10;
  Status checked;
  for (const std::string_view key : kValidationKeys) {
    const auto found = after.find(key);
    if (found == after.end() || config::parse_boolean(found->second) != true) continue;
    image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      if (!runs_moldau_from(broker.features, kFirstLevelWithValidation))
        checked = invalid_config(fmt::format(
            "Broker {} would ignore {}, because it runs Apache Kafka or an older Moldau.", id.value, key));
    });
  }
  return checked;
}

}  // namespace moldau
