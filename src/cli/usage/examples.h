// The examples of --help. tests/compat/cli/test_help_examples.py runs each of them against a cluster.
#pragma once
#include <string_view>
#include <vector>

namespace moldau::cli {

struct UsageExample {
  std::string_view command;  // as in "topic create"
  std::string_view purpose;
  std::string_view line;  // for a POSIX shell
};

// At most two. `path` is the whole command, as in "moldau topic create". A command with actions, such as "moldau topic",
// shows one example each of two of them.
std::vector<UsageExample> examples_of(std::string_view path);

}  // namespace moldau::cli
