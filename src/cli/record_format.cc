#include "cli/record_format.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <ostream>

#include "base/endian.h"
#include "base/escape.h"

namespace moldau::cli {
namespace {

// Removes an escape sequence, without its backslash, from the front of `text`.
std::optional<char> take_escape(std::string_view& text) {
  constexpr std::string_view kNames = "nrt\\", kValues = "\n\r\t\\";
  if (text.empty()) return std::nullopt;
  if (const size_t at = kNames.find(text.front()); at != kNames.npos) {
    text.remove_prefix(1);
    return kValues[at];
  }
  if (text.front() != 'x' || text.size() < 3) return std::nullopt;
  uint8_t byte = 0;
  if (std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr != text.data() + 3) return std::nullopt;
  text.remove_prefix(3);
  return static_cast<char>(byte);
}

int32_t size_or_null(const std::optional<Bytes>& bytes) {
  return bytes ? static_cast<int32_t>(bytes->size()) : -1;
}

}  // namespace

Result<RecordFormat> RecordFormat::parse(std::string_view text, bool for_terminal) {
  constexpr std::string_view kPlaceholders = "tpoTkKsSRh";
  RecordFormat format;
  format.for_terminal_ = for_terminal;
  format.pieces_.emplace_back();
  while (!text.empty()) {
    const std::string_view sequence = text.substr(0, 2);
    text.remove_prefix(1);
    Piece& piece = format.pieces_.back();
    if (sequence.front() == '\\') {
      const std::optional<char> byte = take_escape(text);
      if (!byte && sequence == R"(\x)")
        return invalid_request(R"(--format-string: \x needs two hexadecimal digits, as in \x04)");
      if (!byte)
        return invalid_request(
            fmt::format(R"(--format-string: unknown escape {}; use \n, \r, \t, \\ or \xHH)", sequence));
      piece.text += *byte;
    } else if (sequence.front() != '%') {
      piece.text += sequence.front();
    } else if (sequence == "%%") {
      piece.text += '%';
      text.remove_prefix(1);
    } else if (sequence.size() == 2 && kPlaceholders.contains(sequence.back())) {
      piece.placeholder = sequence.back();
      format.pieces_.emplace_back();
      text.remove_prefix(1);
    } else {
      return invalid_request(fmt::format(
          "--format-string: unknown placeholder {}; use %t, %p, %o, %T, %k, %K, %s, %S, %R, %h or %%",
          sequence));
    }
  }
  return format;
}

void RecordFormat::print_bytes(std::ostream& out, Bytes bytes) const {
  if (for_terminal_)
    out << escape_controls(as_text(bytes));
  else
    out << as_text(bytes);
}

void RecordFormat::print_headers(std::ostream& out, const RecordView& record) const {
  std::string_view separator;
  for (const HeaderView& header : record.headers) {
    out << separator;
    print_bytes(out, as_bytes(header.key));
    out << '=';
    print_bytes(out, header.value.value_or(as_bytes("NULL")));
    separator = ",";
  }
}

void RecordFormat::print(std::ostream& out, std::string_view topic, int32_t partition,
                         const RecordView& record) const {
  for (const Piece& piece : pieces_) {
    out << piece.text;
    switch (piece.placeholder) {
      case 't': print_bytes(out, as_bytes(topic)); break;
      case 'p': out << partition; break;
      case 'o': out << record.offset.value; break;
      case 'T': out << record.timestamp; break;
      case 'k': print_bytes(out, record.key.value_or(Bytes{})); break;
      case 's': print_bytes(out, record.value.value_or(Bytes{})); break;
      case 'K': out << size_or_null(record.key); break;
      case 'S': out << size_or_null(record.value); break;
      case 'h': print_headers(out, record); break;
      case 'R': {
        std::array<uint8_t, 4> size{};
        store_be(size.data(), size_or_null(record.value));
        print_bytes(out, size);
        break;
      }
      default: break;
    }
  }
}

}  // namespace moldau::cli
