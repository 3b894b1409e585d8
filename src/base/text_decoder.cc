#include "base/text_decoder.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/utf8.h"

namespace moldau {
namespace {

struct EncodingMark {
  std::string_view bytes;
  size_t unit_bytes;
  bool big_endian;
};
// The UTF-32 mark comes before the UTF-16 mark that it begins with.
constexpr EncodingMark kEncodingMarks[] = {{kByteOrderMark, 1, false},
                                           {{"\xff\xfe\0\0", 4}, 4, false},
                                           {{"\0\0\xfe\xff", 4}, 4, true},
                                           {"\xff\xfe", 2, false},
                                           {"\xfe\xff", 2, true}};

}  // namespace

void TextDecoder::detect_encoding(bool at_end) {
  for (const EncodingMark& mark : kEncodingMarks) {
    if (pending_.starts_with(mark.bytes)) {
      pending_.erase(0, mark.bytes.size());
      unit_bytes_ = mark.unit_bytes;
      big_endian_ = mark.big_endian;
      return;
    }
    if (!at_end && mark.bytes.starts_with(pending_)) return;
  }
  if (is_text_ && !at_end && pending_.size() < 2) return;
  const bool is_utf16 = is_text_ && pending_.size() >= 2 && (pending_[0] == '\0') != (pending_[1] == '\0');
  unit_bytes_ = is_utf16 ? 2 : 1;
  big_endian_ = is_utf16 && pending_[0] == '\0';
}

char32_t TextDecoder::unit_at(size_t position) const {
  char32_t unit = 0;
  for (size_t i = 0; i < unit_bytes_; ++i)
    unit =
        unit << 8 | static_cast<unsigned char>(pending_[position + (big_endian_ ? i : unit_bytes_ - 1 - i)]);
  return unit;
}

std::unexpected<Error> TextDecoder::invalid(std::string_view reason) const {
  return invalid_request(
      fmt::format("the text begins as UTF-{} but {}. Save it as UTF-8.", unit_bytes_ * 8, reason));
}

Status TextDecoder::decode_pending(std::string& out) {
  if (unit_bytes_ == 1) {
    out += pending_;
    pending_.clear();
    return {};
  }
  size_t at = 0;
  for (; at + unit_bytes_ <= pending_.size(); at += unit_bytes_) {
    char32_t point = unit_at(at);
    if (unit_bytes_ == 2 && is_high_surrogate(point)) {
      if (at + 4 > pending_.size()) break;
      if (const char32_t low = unit_at(at + 2); is_low_surrogate(low)) {
        point = join_surrogates(point, low);
        at += 2;
      }
    }
    if (is_high_surrogate(point) || is_low_surrogate(point) || point > 0x10ffff)
      return invalid("contains an invalid character");
    append_code_point(out, point);
  }
  pending_.erase(0, at);
  return {};
}

Status TextDecoder::add(std::string_view bytes, std::string& out) {
  pending_ += bytes;
  if (unit_bytes_ == 0) detect_encoding(false);
  return unit_bytes_ == 0 ? Status() : decode_pending(out);
}

Status TextDecoder::finish(std::string& out) {
  if (unit_bytes_ == 0) detect_encoding(true);
  TRY(decode_pending(out));
  if (!pending_.empty()) return invalid("ends in the middle of a character");
  return {};
}

std::string decode_text_line(std::string_view bytes) {
  while (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  if (is_utf8(bytes)) return std::string(bytes);
  std::string out;
  for (const char byte : bytes) append_code_point(out, static_cast<unsigned char>(byte));
  return out;
}

Result<std::string> decode_text(std::string_view bytes) {
  TextDecoder decoder(true);
  std::string text;
  TRY(decoder.add(bytes, text));
  TRY(decoder.finish(text));
  if (text.find('\0') != std::string::npos)
    return invalid_request(
        "the text contains NUL bytes: it is binary, or part of it is UTF-16. Save it as UTF-8 text.");
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const size_t length = std::min(rest.find_first_of("\r\n"), rest.size() - 1) + 1;
    out += decode_text_line(rest.substr(0, length));
    rest.remove_prefix(length);
  }
  return out;
}

}  // namespace moldau
