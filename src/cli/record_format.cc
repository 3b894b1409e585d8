#include "cli/record_format.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <charconv>
#include <ostream>

#include "base/endian.h"
#include "base/escape.h"
#include "cli/times.h"
#include "config/suggestion.h"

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

constexpr const char* kFields[] = {"topic", "partition", "offset", "timestamp", "key", "headers", "value"};

Result<std::vector<std::string>> parse_fields(const std::string& text) {
  std::vector<std::string> out;
  for (size_t at = 0; at <= text.size();) {
    const size_t comma = std::min(text.find(',', at), text.size());
    out.push_back(text.substr(at, comma - at));
    at = comma + 1;
    if (std::ranges::find(kFields, out.back()) == std::end(kFields))
      return fail(
          ErrorCode::kInvalidRequest,
          fmt::format(
              "--fields {}: must be a list of topic, partition, offset, timestamp, key, headers, value{}",
              text, config::did_you_mean(out.back(), config::Words(std::begin(kFields), std::end(kFields)))));
  }
  return out;
}

// Files and pipes get the bytes unchanged. A terminal would obey the control characters in them.
void print_nullable(std::ostream& out, bool terminal, const std::optional<Bytes>& bytes) {
  if (!bytes)
    out << "null";
  else if (terminal)
    out << escape_controls(as_text(*bytes));
  else
    out << as_text(*bytes);
}

void print_field(std::ostream& out, bool terminal, std::string_view field, std::string_view topic,
                 int32_t partition, const RecordView& record) {
  if (field == "topic") out << topic;
  if (field == "partition") out << partition;
  if (field == "offset") out << record.offset.value;
  if (field == "timestamp") out << time_text(record.timestamp);
  if (field == "key") print_nullable(out, terminal, record.key);
  if (field == "value") print_nullable(out, terminal, record.value);
  if (field != "headers") return;
  bool first = true;
  for (const HeaderView& header : record.headers) {
    out << (first ? "" : ",");
    print_nullable(out, terminal, as_bytes(header.key));
    out << '=';
    print_nullable(out, terminal, header.value);
    first = false;
  }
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

void add_record_text_options(CLI::App& app, RecordTextOptions& options) {
  app.add_option(
         "--fields", options.fields,
         "the fields to print: topic, partition, offset, timestamp, key, headers, value; JSON has all")
      ->capture_default_str();
  app.add_option("--separator", options.separator, "the text between fields; default: a tab");
  app.add_option_function<std::string>(
         "-f,--format-string", [&options](const std::string& text) { options.format_string = text; },
         "print each record like kcat -f: %t topic, %p partition, %o offset, %T timestamp, %k key, %s value, "
         "%h headers, "
         "%K and %S sizes, \\n newline")
      ->excludes("--fields", "--separator");
}

Result<RecordText> RecordText::parse(const RecordTextOptions& options, Format format, bool for_terminal) {
  RecordText text;
  text.separator_ = options.separator;
  text.for_terminal_ = for_terminal;
  TRY_ASSIGN(text.fields_, parse_fields(options.fields));
  if (!options.format_string) return text;
  if (format == Format::kJson) return invalid_request("--format-string excludes --format json");
  TRY_ASSIGN(text.format_, RecordFormat::parse(*options.format_string, for_terminal));
  return text;
}

void RecordText::print(std::ostream& out, std::string_view topic, int32_t partition,
                       const RecordView& record) const {
  if (format_) return format_->print(out, topic, partition, record);
  for (size_t i = 0; i < fields_.size(); ++i) {
    if (i > 0) out << separator_;
    print_field(out, for_terminal_, fields_[i], topic, partition, record);
  }
  out << '\n';
}

}  // namespace moldau::cli
