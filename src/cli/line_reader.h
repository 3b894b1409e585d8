// LineReader: the lines of a command's input, in any encoding that TextDecoder knows.
// A line ends with LF or CR LF. A lone CR ends lines only in input whose first MiB has no LF; elsewhere it is data.
#pragma once
#include <cstdint>
#include <iosfwd>
#include <string>

#include "base/result.h"
#include "base/text_decoder.h"

namespace moldau::cli {

class LineReader {
 public:
  // `is_text`: the lines are JSON or hex, not arbitrary bytes.
  LineReader(std::istream& in, bool is_text) : in_(in), is_text_(is_text), decoder_(is_text) {}

  // Waits for the next line. False at the end of the input. Error: the input cannot be read or decoded.
  Result<bool> next(std::string& line);
  int64_t number() const { return number_; }  // of the last line, from 1
  // Whether more input has already arrived.
  bool has_more() const;

 private:
  Status fill();
  size_t find_line_end();

  std::istream& in_;
  bool is_text_;
  TextDecoder decoder_;
  std::string text_;
  size_t begin_ = 0;     // of the next line in text_
  size_t searched_ = 0;  // text_ has no line end between begin_ and this position
  bool ends_with_cr_ = false;
  bool after_cr_ = false;  // an LF that follows belongs to the last line end
  bool at_end_ = false;
  Status failure_;  // reported after the complete lines before it
  int64_t number_ = 0;
};

}  // namespace moldau::cli
