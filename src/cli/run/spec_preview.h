// What the files of `moldau run --apply` need of the nodes, read before these start.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::cli::test_run {

struct SpecPreview {
  std::vector<std::string> files;  // for `moldau apply`
  int64_t brokers = 0;
  bool has_acls = false, has_schemas = false, has_tiered_topics = false;
  std::vector<std::string> password_variables;
};

// A pipe can be read only once, so it is copied into `folder`. `moldau apply` reports what is wrong within a file.
Result<SpecPreview> preview_spec(const std::vector<std::string>& paths, const std::string& folder);

}  // namespace moldau::cli::test_run
