// Makes text from outside (ids, names, values) safe for one line of a terminal or a log.
#pragma once
#include <string>
#include <string_view>

namespace moldau {

// Returns valid UTF-8 without control characters. Line feed, carriage return and tab become \n, \r and \t. Other C0
// controls, DEL and bytes that are not UTF-8 become \xHH. C1 controls, line separators, direction overrides and
// invisible spaces become \uHHHH. Backslashes stay as they are, so escaping twice changes nothing.
std::string escape_controls(std::string_view text);

}  // namespace moldau
