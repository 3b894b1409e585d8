#include "cli/protocol_command.h"

#include <CLI/CLI.hpp>
#include <functional>
#include <iostream>
#include <vector>

#include "base/ascii.h"
#include "base/escape.h"
#include "cli/line_reader.h"
#include "config/suggestion.h"
#include "config/value.h"
#include "protocol/any_message.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
#include "protocol/json.h"

namespace moldau::cli {
namespace {

using protocol::AnyMessage;
using protocol::MessageInfo;
using protocol::MessageKind;

struct Options {
  std::string kind, name;
  int16_t version = 0;
  bool framed = false;
  const MessageInfo* info = nullptr;
};

std::string_view kind_name(MessageKind kind) {
  switch (kind) {
    case MessageKind::kRequest: return "request";
    case MessageKind::kResponse: return "response";
    case MessageKind::kHeader: return "header";
    case MessageKind::kData: return "data";
    default: return "record";
  }
}

// By its name, or by its name without the kind: ProduceRequest, Produce, produce.
const MessageInfo* find_message(std::string_view kind, std::string_view name) {
  const std::string wanted = lower_case(name);
  for (const MessageInfo* info : protocol::all_messages()) {
    const std::string full = lower_case(info->name);
    if (kind_name(info->kind) == kind && (full == wanted || full == wanted + std::string(kind))) return info;
  }
  return nullptr;
}

std::string versions_text(const MessageInfo& info) {
  const auto& v = info.versions;
  return v.first == v.last ? std::to_string(v.first) : std::to_string(v.first) + "-" + std::to_string(v.last);
}

Result<std::string> parse_hex(std::string_view hex) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  if (hex.size() % 2 != 0) return fail(ErrorCode::kInvalidRequest, "an odd number of hex digits");
  const std::string digits = lower_case(hex);
  for (size_t i = 0; i < digits.size(); i += 2) {
    const size_t high = kDigits.find(digits[i]);
    const size_t low = kDigits.find(digits[i + 1]);
    if (high == kDigits.npos || low == kDigits.npos)
      return fail(ErrorCode::kInvalidRequest,
                  "no hex digit at character " + std::to_string(high == kDigits.npos ? i + 1 : i + 2));
    out += static_cast<char>(high << 4 | low);
  }
  return out;
}

std::string hex_of(Bytes bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  out.reserve(2 * bytes.size());
  for (uint8_t b : bytes) (out += kDigits[b >> 4]) += kDigits[b & 15];
  return out;
}

Result<std::string> decode_line(const Options& options, std::string_view line) {
  TRY_ASSIGN(const std::string bytes, parse_hex(line));
  protocol::Decoder in(as_bytes(bytes));
  AnyMessage message(*options.info);
  int16_t version = options.version;
  if (options.framed) {
    TRY_ASSIGN(version, protocol::decode_framed(*options.info, in, message.get(), version));
  } else {
    TRY(protocol::decode(*options.info, in, version, message.get()));
  }
  if (in.remaining() > 0)
    return fail(ErrorCode::kInvalidRequest, "bytes left over after byte " + std::to_string(in.position()) +
                                                ": " + std::to_string(in.remaining()));
  return protocol::to_json(*options.info, message.get(), version);
}

Result<std::string> encode_line(const Options& options, std::string_view line) {
  AnyMessage message(*options.info);
  Arena arena;
  TRY(protocol::from_json(*options.info, line, message.get(), arena));
  TRY(protocol::check_encodable(*options.info, message.get(), options.version));
  protocol::Encoder out;
  if (options.framed)
    protocol::encode_framed(*options.info, message.get(), options.version, out);
  else
    protocol::encode(*options.info, message.get(), options.version, out);
  return hex_of(out.view());
}

using LineTask = std::function<Result<std::string>(std::string_view line)>;

// `skip_blank`: a blank line is no message. In hex it is one: a message without fields.
int for_each_line(std::istream& in, std::ostream& out, std::ostream& err, bool skip_blank,
                  const LineTask& task) {
  int worst = 0;
  LineReader lines(in, true);
  for (std::string line; out;) {
    const int64_t number = lines.number() + 1;
    const Result<bool> has_line = lines.next(line);
    if (has_line && !*has_line) break;
    const std::string_view text = config::trim(line);
    if (has_line && skip_blank && text.empty()) continue;
    if (const auto result = has_line ? task(text) : std::unexpected(has_line.error())) {
      out << *result << '\n';
    } else {
      err << "line " << number << ": " << escape_controls(result.error().message) << '\n';
      worst = 1;
    }
    if (!has_line) break;
  }
  return worst;
}

int list(const std::string& kind, std::ostream& out) {
  for (const MessageInfo* info : protocol::all_messages())
    if (kind.empty() || kind == kind_name(info->kind))
      out << kind_name(info->kind) << ' ' << info->name << ' ' << versions_text(*info) << '\n';
  return 0;
}

// Finds the message, or says why there is none.
bool resolve(Options& options, std::ostream& err) {
  options.info = find_message(options.kind, options.name);
  if (!options.info) {
    config::Words known;
    for (const MessageInfo* info : protocol::all_messages()) {
      std::string_view name = info->name;
      if (lower_case(name).ends_with(options.kind) && !lower_case(options.name).ends_with(options.kind))
        name.remove_suffix(options.kind.size());
      if (kind_name(info->kind) == options.kind) known.push_back(name);
    }
    err << "unknown " << options.kind << " " << escape_controls(options.name) << "; `moldau protocol list "
        << options.kind << "` prints the names" << config::did_you_mean(options.name, known) << '\n';
    return false;
  }
  if (options.info->versions.contains(options.version)) return true;
  err << options.info->name << " has no version " << options.version << ", only "
      << versions_text(*options.info) << '\n';
  return false;
}

void add_codec_command(CLI::App& app, const char* name, const char* what, Options& options) {
  CLI::App* command = app.add_subcommand(name, what);
  command->add_option("KIND", options.kind, "the kind of message")
      ->required()
      ->check(CLI::IsMember({"request", "response", "record", "header", "data"}));
  command->add_option("NAME", options.name, "the message's name, for example Produce or PartitionRecord")
      ->required();
  command->add_option("VERSION", options.version, "the message's version")->required();
  command->add_flag("--framed", options.framed,
                    "records and data include the prefix with which they are stored");
}

void add_protocol_actions(CLI::App& app, Options& options) {
  app.require_subcommand(1);
  add_codec_command(app, "decode", "convert hex lines to JSON lines", options);
  add_codec_command(app, "encode", "convert JSON lines to hex lines", options);
  app.add_subcommand("list", "list the names and versions of the messages")
      ->add_option("KIND", options.kind, "list only messages of this kind")
      ->check(CLI::IsMember({"request", "response", "record", "header", "data"}));
}

}  // namespace

CommandSyntax protocol_syntax() {
  CLI::App app;
  Options options;
  add_protocol_actions(app, options);
  return syntax_of(app);
}

int run_protocol_command(std::span<const std::string> args, std::istream& in, std::ostream& out,
                         std::ostream& err) {
  CLI::App app(
      "convert protocol messages between hex and JSON, one per line, from standard input to standard output",
      "moldau protocol");
  Options options;
  add_protocol_actions(app, options);
  if (const auto code = parse_arguments(app, args, out, err)) return *code;
  if (app.got_subcommand("list")) return list(options.kind, out);
  if (!resolve(options, err)) return 2;
  if (app.got_subcommand("decode"))
    return for_each_line(in, out, err, false,
                         [&](std::string_view line) { return decode_line(options, line); });
  return for_each_line(in, out, err, true, [&](std::string_view line) { return encode_line(options, line); });
}

}  // namespace moldau::cli
