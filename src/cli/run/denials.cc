#include "cli/run/denials.h"

#include <fstream>

#include "cli/playground/folder.h"

namespace moldau::cli::test_run {

void Denials::read(const std::string& folder, const std::function<void(const std::string&)>& report) {
  int node = 0;
  for (std::streampos& position : read_up_to_) {
    std::ifstream log(playground::node_log(folder, ++node));
    log.seekg(position);
    for (std::string line; std::getline(log, line) && !log.eof(); position = log.tellg()) {
      const size_t begin = line.find(" denied "), end = line.rfind(" (authorizer, ");
      if (end == std::string::npos || begin >= end) continue;
      if (const auto [sentence, is_new] = reported_.insert(line.substr(begin + 1, end - begin - 1)); is_new)
        report(*sentence);
    }
  }
}

}  // namespace moldau::cli::test_run
