#include "cli/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "base/ascii.h"
#include "base/escape.h"
#include "base/json/json.h"
#include "base/metrics/size_text.h"

namespace moldau::cli {
namespace {

// A longer cell shifts the rest of its own line, so that one huge id does not pad every row.
constexpr size_t kMaxColumnWidth = 500;

// Columns as people read them; whole lines have no blanks at their end.
std::string title(std::string_view name) {
  std::string out = upper_case(name);
  std::ranges::replace(out, '_', '-');
  return out;
}

// Bytes aren't columns, but what is shown is nearly always ASCII; continuation bytes take no room.
size_t width(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

void print_line(std::ostream& out, const std::vector<std::pair<std::string_view, bool>>& cells,
                const std::vector<size_t>& widths) {
  std::string line;
  for (size_t i = 0; i < cells.size(); ++i) {
    const std::string blanks(widths[i] - std::min(widths[i], width(cells[i].first)), ' ');
    if (cells[i].second) line += blanks;
    line += cells[i].first;
    if (!cells[i].second) line += blanks;
    line += "  ";
  }
  line.erase(line.find_last_not_of(' ') + 1);
  out << line << '\n';
}

void print_text(std::ostream& out, const Table& table) {
  std::vector<size_t> widths;
  std::vector<std::string> titles;
  std::vector<std::pair<std::string_view, bool>> cells;
  for (size_t c = 0; c < table.columns.size(); ++c) {
    titles.push_back(title(table.columns[c]));
    widths.push_back(titles[c].size());
    for (const auto& row : table.rows)
      if (const size_t needed = width(row[c].text); needed <= kMaxColumnWidth)
        widths[c] = std::max(widths[c], needed);
  }
  for (size_t c = 0; c < titles.size(); ++c)
    cells.emplace_back(titles[c], !table.rows.empty() && table.rows.front()[c].to_the_right);
  print_line(out, cells, widths);
  for (const auto& row : table.rows) {
    cells.clear();
    for (const Cell& cell : row) cells.emplace_back(cell.text, cell.to_the_right);
    print_line(out, cells, widths);
  }
}

json::Value json_of(const Cell& cell) {
  return std::visit(
      [](const auto& data) -> json::Value {
        if constexpr (std::is_constructible_v<json::Value, decltype(data)>)
          return json::Value(data);
        else
          return json::array_of(data);
      },
      cell.data);
}

json::Array json_of(const Table& table) {
  json::Array out;
  for (const auto& row : table.rows) {
    json::Object& object = out.emplace_back(nullptr).emplace_object();
    for (size_t c = 0; c < row.size(); ++c) object[table.columns[c]] = json_of(row[c]);
  }
  return out;
}

json::Object json_of(const Description& description) {
  json::Object out;
  for (const auto& field : description.fields) out[field.name] = json_of(field.value);
  for (const Table& table : description.tables) out[table.name] = json_of(table);
  return out;
}

void print_text(std::ostream& out, const Description& description) {
  size_t longest = 0;
  for (const auto& field : description.fields) longest = std::max(longest, field.name.size());
  for (const auto& field : description.fields) {
    std::string name = field.name;
    std::ranges::replace(name, '_', ' ');
    out << name << std::string(longest + 2 - name.size(), ' ') << field.value.text << '\n';
  }
  for (const Table& table : description.tables) {
    if (table.rows.empty()) continue;
    out << '\n';
    print_text(out, table);
  }
}

}  // namespace

Cell::Cell() : text("-") {}
Cell::Cell(std::string_view value) : text(escape_controls(value)), data(std::string(value)) {}
Cell::Cell(int64_t value) : text(std::to_string(value)), data(value), to_the_right(true) {}
Cell::Cell(bool value) : text(value ? "yes" : "no"), data(value) {}
Cell::Cell(const std::vector<int32_t>& values) : text(values.empty() ? "-" : ""), data(values) {
  for (const int32_t id : values)
    text += (text.empty() ? "" : ",") + (id < 0 ? "placeholder" : std::to_string(id));
}
Cell::Cell(const std::vector<std::string>& values)
    : text(values.empty() ? "-" : escape_controls(fmt::format("{}", fmt::join(values, ",")))), data(values) {}

Cell size_cell(std::optional<int64_t> bytes) {
  Cell cell(bytes);
  if (bytes) cell.text = size_text(*bytes);
  return cell;
}

Cell placeholders_cell(int64_t count) {
  Cell cell(count);
  if (count > 0) cell.text += " (warning: a placeholder holds no data until a broker joins)";
  return cell;
}

void print(std::ostream& out, Format format, const Table& table) {
  if (format == Format::kJson)
    out << json::serialize(json_of(table)) << '\n';
  else
    print_text(out, table);
}

void print(std::ostream& out, Format format, const Description& description) {
  if (format == Format::kJson)
    out << json::serialize(json_of(description)) << '\n';
  else
    print_text(out, description);
}

void print(std::ostream& out, Format format, const std::vector<Description>& descriptions) {
  if (format == Format::kJson) {
    json::Array all;
    for (const Description& description : descriptions) all.push_back(json_of(description));
    out << json::serialize(std::move(all)) << '\n';
    return;
  }
  for (size_t i = 0; i < descriptions.size(); ++i) {
    if (i > 0) out << "\n\n";
    print_text(out, descriptions[i]);
  }
}

}  // namespace moldau::cli
