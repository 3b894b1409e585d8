// Turns text as editors and shells save it into UTF-8. Every file and stream that a person supplies is decoded here.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau {

// Decodes a stream piece by piece. A byte-order mark selects UTF-8, UTF-16 or UTF-32 and is dropped. Without one, the
// bytes pass unchanged. Errors are INVALID_REQUEST and name the encoding.
class TextDecoder {
 public:
  // `is_text`: the input cannot contain NUL characters, so NUL bytes at its start reveal UTF-16 without a mark.
  explicit TextDecoder(bool is_text) : is_text_(is_text) {}

  // Appends the decoded part to `out`, and keeps an incomplete character for the next call.
  Status add(std::string_view bytes, std::string& out);
  // Call at the end of the input.
  Status finish(std::string& out);

 private:
  void detect_encoding(bool at_end);
  Status decode_pending(std::string& out);
  char32_t unit_at(size_t position) const;
  std::unexpected<Error> invalid(std::string_view reason) const;

  bool is_text_;
  size_t unit_bytes_ = 0;  // 1, 2 or 4; 0 until the encoding is known
  bool big_endian_ = false;
  std::string pending_;
};

// Decodes a whole text file. A line that is not UTF-8 is read as Latin-1, the encoding of Java's properties files.
// Byte-order marks at the start of later lines (joined files) are dropped too. Line ends stay as they are.
Result<std::string> decode_text(std::string_view bytes);

// Decodes one line or environment variable: drops a leading byte-order mark, and falls back on Latin-1.
std::string decode_text_line(std::string_view bytes);

}  // namespace moldau
