// Helpers for the shell commands that error messages suggest.
#pragma once
#include <string>
#include <string_view>

namespace moldau {

// `text` as one word of a POSIX shell: quoted, unless it needs no quotes.
std::string shell_word(std::string_view text);

// Most code doesn't know where the configuration came from, and writes "--config FILE". This replaces those two words with
// `arguments`, unless that is empty. Use it only for messages whose commands are meant for this node.
std::string with_config_arguments(std::string message, std::string_view arguments);

}  // namespace moldau
