#include "console/api/warnings.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::console {

void Warnings::add(std::string sentence) {
  if (std::ranges::find(listed_, sentence) != listed_.end()) return;
  if (listed_.size() < kMaxListed)
    listed_.push_back(std::move(sentence));
  else
    ++others_;
}

void Warnings::add_unresponsive(const std::set<BrokerId>& brokers, std::string_view missing) {
  for (const BrokerId id : brokers)
    add(fmt::format("Broker {} did not respond, so its {} are missing.", id.value, missing));
}

json::Array Warnings::to_json() const {
  json::Array all = json::array_of(listed_);
  if (others_ > 0) all.emplace_back(fmt::format("And {} more.", others_));
  return all;
}

}  // namespace moldau::console
