#include "config/throttle_lists.h"

#include "config/value.h"

namespace moldau::config {

std::optional<std::string> filter_throttle_list(std::string_view list,
                                                const std::function<bool(int32_t, int32_t)>& keep) {
  const auto number = [](std::string_view text) {
    return static_cast<int32_t>(parse_integer(text).value_or(-1));
  };
  std::string kept;
  for (const std::string_view entry : split_list(list)) {
    const size_t colon = entry.find(':');
    if (colon != std::string_view::npos &&
        !keep(number(entry.substr(0, colon)), number(entry.substr(colon + 1))))
      continue;
    if (!kept.empty()) kept += ',';
    kept += entry;
  }
  return kept.empty() ? std::nullopt : std::optional(kept);
}

void erase_throttled_brokers(std::string_view list, std::set<int32_t>& brokers) {
  if (list.contains('*')) brokers.clear();
  filter_throttle_list(list, [&](int32_t /*partition*/, int32_t broker) {
    brokers.erase(broker);
    return false;
  });
}

}  // namespace moldau::config
