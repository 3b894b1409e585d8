#include "cli/offsets_file.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

std::string csv_content(std::string_view field) {
  field = config::trim(field);
  if (field.size() < 2 || field.front() != '"' || field.back() != '"') return std::string(field);
  return absl::StrReplaceAll(std::string(field.substr(1, field.size() - 2)), {{"\"\"", "\""}});
}

// Only a group's id can contain a separator, so fields are taken from the end. Spreadsheets also write semicolons and tabs.
std::string take_last_field(std::string_view& line) {
  const size_t separator = line.find_last_of(",;\t");
  const std::string_view field = line.substr(separator + 1);
  line = line.substr(0, separator == std::string_view::npos ? 0 : separator);
  return csv_content(field);
}

}  // namespace

Result<std::map<TopicPartitionName, int64_t>> parse_offsets_file(std::string_view bytes,
                                                                 std::string_view group) {
  TRY_ASSIGN(const std::string text, decode_text(bytes));
  const std::vector<std::string> lines =
      absl::StrSplit(absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}}), '\n');
  std::map<TopicPartitionName, int64_t> offsets;
  std::optional<bool> has_groups;
  for (size_t i = 0; i < lines.size(); ++i) {
    std::string_view rest = config::trim(lines[i]);
    if (rest.find_first_not_of(",;") == std::string_view::npos) continue;
    const int64_t offset = config::parse_integer(take_last_field(rest)).value_or(-1);
    const std::string index = take_last_field(rest);
    if (equal_ignoring_case(index, "partition")) continue;  // a heading
    const int64_t partition = config::parse_integer(index).value_or(-1);
    const std::string topic = take_last_field(rest);
    if (topic.empty() || offset < 0 || partition < 0 || partition > INT32_MAX)
      return invalid_request(fmt::format(
          "line {} must be TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET, with whole numbers from 0",
          i + 1));
    // Or a separator of thousands would turn the topic into another group's id.
    if (std::exchange(has_groups, !rest.empty()) == rest.empty())
      return invalid_request(
          fmt::format("line {} has another number of fields than the lines before it", i + 1));
    if (!rest.empty() && csv_content(rest) != group) continue;
    if (offsets.try_emplace({topic, static_cast<int32_t>(partition)}, offset).first->second != offset)
      return invalid_request(fmt::format("line {} gives {}-{} a second offset", i + 1, topic, partition));
  }
  if (offsets.empty()) return invalid_request(fmt::format("it has no offset for group {}", group));
  return offsets;
}

}  // namespace moldau::cli
