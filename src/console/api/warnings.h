// Warnings: what a response lacks. Each sentence is kept once, and their number is bounded.
#pragma once
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/json/json.h"

namespace moldau::console {

class Warnings {
 public:
  static constexpr size_t kMaxListed = 10;

  void add(std::string sentence);
  // "Broker 2 did not respond, so its sizes are missing.", with `missing` = "sizes".
  void add_unresponsive(const std::set<BrokerId>& brokers, std::string_view missing);
  json::Array to_json() const;
  json::Object done() const { return {{"warnings", to_json()}}; }  // the response to a change

 private:
  std::vector<std::string> listed_;
  size_t others_ = 0;
};

}  // namespace moldau::console
