// RecordFormat: prints records by a format string with the placeholders of kcat's -f.
//
//   %t topic   %p partition   %o offset   %T timestamp in ms   %k key   %s value   %h headers, as name=value,name=value
//   %K, %S the size of the key or value, -1 for null   %R the size of the value as 4 big-endian bytes
//   %% \n \r \t \\ \xHH
#pragma once
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "record/record.h"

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

}  // namespace moldau::cli
