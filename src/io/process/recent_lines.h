// The last lines of this process's log, for `moldau debug bundle`. Any thread may call these.
#pragma once
#include <string>
#include <string_view>

namespace moldau::io {

void remember_log_line(std::string_view line);  // with its line feed
std::string recent_log_lines();                 // whole lines, about 256 KiB at most

}  // namespace moldau::io
