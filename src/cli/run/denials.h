// Denials: repeats what the nodes' logs say about denied requests. Most clients do not tell which ACL is missing.
#pragma once
#include <array>
#include <functional>
#include <ios>
#include <set>
#include <string>

#include "cli/playground/layout.h"

namespace moldau::cli::test_run {

class Denials {
 public:
  // Calls `report` once for each new sentence.
  void read(const std::string& folder, const std::function<void(const std::string&)>& report);

 private:
  std::array<std::streampos, playground::kNodeCount> read_up_to_{};
  std::set<std::string> reported_;
};

}  // namespace moldau::cli::test_run
