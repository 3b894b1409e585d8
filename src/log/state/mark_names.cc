#include "log/state/mark_names.h"

#include <fmt/format.h>

#include <charconv>

#include "log/state/segment_names.h"

namespace moldau {

std::string mark_file_name(int64_t number, std::initializer_list<int64_t> fields, std::string_view suffix) {
  return offset_file_name(Offset(number), fmt::format(".{}{}", fmt::join(fields, "-"), suffix));
}

bool parse_mark_fields(std::string_view name, std::initializer_list<int64_t*> fields) {
  if (!offset_of_file_name(name)) return false;
  const char* separator = name.begin() + name.find('.');
  for (int64_t* value : fields) {
    if (separator == name.end()) return false;
    const auto parsed = std::from_chars(separator + 1, name.end(), *value);
    if (parsed.ec != std::errc()) return false;
    separator = parsed.ptr;
  }
  return true;
}

}  // namespace moldau
