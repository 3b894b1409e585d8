// RecordFormat: prints records by a format string with the placeholders of kcat's -f.
//
//   %t topic   %p partition   %o offset   %T timestamp in ms   %k key   %s value   %h headers, as name=value,name=value
//   %K, %S the size of the key or value, -1 for null   %R the size of the value as 4 big-endian bytes
//   %% \n \r \t \\ \xHH
#pragma once
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/report.h"
#include "record/record.h"

namespace CLI {
class App;
}  // namespace CLI

namespace moldau::cli {

class RecordFormat {
 public:
  // `for_terminal`: escape control characters in the record's bytes. Errors are INVALID_REQUEST.
  static Result<RecordFormat> parse(std::string_view text, bool for_terminal);

  void print(std::ostream& out, std::string_view topic, int32_t partition, const RecordView& record) const;

 private:
  struct Piece {
    std::string text;
    char placeholder = '\0';  // follows the text
  };

  void print_bytes(std::ostream& out, Bytes bytes) const;
  void print_headers(std::ostream& out, const RecordView& record) const;

  std::vector<Piece> pieces_;
  bool for_terminal_ = false;
};

struct RecordTextOptions {
  std::string fields = "value", separator = "\t";
  std::optional<std::string> format_string;
};
// `options` must outlive `app`.
void add_record_text_options(CLI::App& app, RecordTextOptions& options);

// Prints records as a list of fields, or by a format string.
class RecordText {
 public:
  // Errors are INVALID_REQUEST.
  static Result<RecordText> parse(const RecordTextOptions& options, Format format, bool for_terminal);

  void print(std::ostream& out, std::string_view topic, int32_t partition, const RecordView& record) const;

 private:
  std::vector<std::string> fields_;
  std::string separator_;
  std::optional<RecordFormat> format_;
  bool for_terminal_ = false;
};

}  // namespace moldau::cli
