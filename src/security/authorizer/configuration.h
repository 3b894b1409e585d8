// The keys of the authorizer: authorizer.class.name, super.users, allow.everyone.if.no.acl.found and early.start.listeners.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/properties.h"
#include "security/authorizer/authorizer.h"

namespace moldau::authorizer {

struct Configuration {
  Options rules;
  std::set<std::string> early_start_listeners;
};

// What the checks need to know of the node.
struct NodeListeners {
  std::vector<std::string> bound;
  std::vector<std::string> of_controllers;  // controller.listener.names
  bool is_one_of_several_voters = false;
};

// For one given key. Only Kafka's StandardAuthorizer is accepted.
Status check_class(std::string_view key, std::string_view value);
// In these two, each value of `given` is trimmed and valid by itself.
Status check_configuration(const config::Properties& given, const NodeListeners& node,
                           std::vector<std::string>& warnings);
// nullopt: the node has no authorizer.
std::optional<Configuration> read_configuration(const config::Properties& given,
                                                const std::vector<std::string>& controller_listeners);

}  // namespace moldau::authorizer
