// What a command tells: fields and tables, printed for a person or as JSON. Both show the same.
#pragma once
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace moldau::cli {

enum class Format { kTable, kJson };

// One value in both forms. Control characters are escaped in both.
struct Cell {
  std::string text;
  std::variant<std::nullptr_t, bool, int64_t, std::string, std::vector<int32_t>, std::vector<std::string>>
      data;
  bool to_the_right = false;  // as numbers stand

  Cell();  // null; "-" for a person
  Cell(std::string_view value);
  Cell(const std::string& value) : Cell(std::string_view(value)) {}
  Cell(const char* value) : Cell(std::string_view(value)) {}
  Cell(int64_t value);
  Cell(int32_t value) : Cell(int64_t{value}) {}
  Cell(bool value);
  Cell(const std::vector<int32_t>& values);  // ids; a negative one is a placeholder replica
  Cell(const std::vector<std::string>& values);
  template <class T>
  Cell(const std::optional<T>& value) : Cell(value ? Cell(*value) : Cell()) {}
};

// A number of placeholder replicas. For a person, every command adds the same warning.
Cell placeholders_cell(int64_t count);

// A number of bytes. A person sees it with a unit.
Cell size_cell(std::optional<int64_t> bytes);

struct Table {
  std::string name;                  // the member's, in JSON
  std::vector<std::string> columns;  // as JSON names them: underscores, small letters
  std::vector<std::vector<Cell>> rows;
};

// One thing, with its tables.
struct Description {
  struct Field {
    std::string name;
    Cell value;
  };
  std::vector<Field> fields;
  std::vector<Table> tables;
};

void print(std::ostream& out, Format format, const Table& table);              // JSON: an array of objects
void print(std::ostream& out, Format format, const Description& description);  // JSON: an object
void print(std::ostream& out, Format format, const std::vector<Description>& descriptions);  // JSON: an array

}  // namespace moldau::cli
