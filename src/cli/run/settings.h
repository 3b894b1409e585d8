// What a test run configures and creates. Pure.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::cli::test_run {

struct WantedTopic {
  std::string name;
  int partitions = 0;  // 0: num.partitions
};

// NAME or NAME:PARTITIONS. INVALID_REQUEST otherwise.
Result<WantedTopic> parse_wanted_topic(std::string_view text);
// Lines for a node's file: small internal topics, and groups that form at once.
std::string test_properties(int nodes);

}  // namespace moldau::cli::test_run
