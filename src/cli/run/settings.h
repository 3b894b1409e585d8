// What a test run configures and creates. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/playground/logins.h"

namespace moldau::cli::test_run {

struct WantedTopic {
  std::string name;
  int partitions = 0;  // 0: num.partitions
};

// NAME or NAME:PARTITIONS. INVALID_REQUEST otherwise.
Result<WantedTopic> parse_wanted_topic(std::string_view text);
// Lines for a node's file: small internal topics, and groups that form at once.
std::string test_properties(int nodes);
// Lines for a node's file: clients log in, with SCRAM or as the run's super user.
std::string login_properties(const playground::Login& admin);
// key=value: ACLs apply to all but `super_users`, which is separated by semicolons.
std::vector<std::string> authorizer_settings(std::string_view super_users);

}  // namespace moldau::cli::test_run
