#include "formats/avro/decoder.h"

#include <fmt/format.h>

#include <bit>
#include <charconv>
#include <cmath>
#include <set>

#include "base/json/json_scan.h"
#include "base/quote.h"
#include "base/reader.h"
#include "base/utf8.h"
#include "formats/avro/byte_values.h"
#include "formats/avro/times.h"
#include "formats/codec/json_text.h"
#include "formats/codec/traversal.h"

namespace moldau::registry::avro {
namespace {

// With a point, so that no reader takes it for an integer.
std::string float_to_json(auto value) {
  const std::string text = float_text(value);
  return text.find_first_of(".e\"") == text.npos ? text + ".0" : text;
}

// Whether the encoder could take `text`, a value of `branch`, for a value of another branch.
bool needs_branch_name(const Type& type, const Member& branch, std::string_view text) {
  if (branch.ambiguous) return true;
  if (text.starts_with("{\"")) {
    const std::string_view first_key = text.substr(2, text.find('"', 2) - 2);
    return type.positions.contains(first_key);
  }
  const bool unusual_shape =
      text.starts_with('"') != (branch.type->shape() == Shape::kString);  // such as "NaN"
  return unusual_shape && type.members.size() - type.positions.count("null") > 1;
}

// Kafka Streams appends the start of a window to a key.
std::string describe_rest(std::string_view rest) {
  constexpr size_t kMaxShown = 32;
  return fmt::format("{} bytes follow the Avro value: {}", rest.size(),
                     rest.size() == sizeof(int64_t)
                         ? fmt::format("the number {}", Reader(as_bytes(rest)).i64())
                         : fmt::format("{:02x}", fmt::join(as_bytes(rest.substr(0, kMaxShown)), " ")));
}

class Decoder {
 public:
  explicit Decoder(Bytes payload)
      : in_(payload.empty() ? as_bytes("") : payload), traversal_(payload.size()) {}

  Result<Converted> run(const Type& type) {
    TRY(read(type));
    if (in_.remaining() > 0) traversal_.add_note(describe_rest(in_.text(in_.remaining())));
    return Converted{std::move(out_), traversal_.note()};
  }

 private:
  Status read(const Type& type) {
    switch (type.kind) {
      case Kind::kNull: return emit("null");
      case Kind::kBoolean: return read_boolean();
      case Kind::kInt: return emit_integer(type, in_.varint());
      case Kind::kLong: return emit_integer(type, in_.varlong());
      case Kind::kFloat: return emit(float_to_json(std::bit_cast<float>(std::byteswap(in_.u32()))));
      case Kind::kDouble: return emit(float_to_json(std::bit_cast<double>(std::byteswap(in_.i64()))));
      case Kind::kBytes:
      case Kind::kString: return emit_bytes(type, take_sized());
      case Kind::kFixed: return emit_bytes(type, in_.text(type.size));
      case Kind::kRecord: return read_record(type);
      case Kind::kEnum: return read_enum(type);
      case Kind::kArray: return read_array(type);
      case Kind::kMap: return read_map(type);
      case Kind::kUnion: return read_union(type);
    }
    std::unreachable();
  }

  Status read_at(Traversal::Step step, const Type& type) {
    return traversal_.descend(step, [&] { return read(type); });
  }

  std::string_view take_sized() { return in_.text(static_cast<size_t>(in_.varlong())); }

  Status check_input() {
    if (!in_.ok()) return traversal_.error("the data ends early, or has an invalid number");
    return {};
  }

  Status check_room_for(std::string_view text) {
    return traversal_.locate(check_value_size(out_.size() + json::escaped_size(text)));
  }

  Status emit(std::string_view text) {
    TRY(check_input());
    TRY(traversal_.spend_on_bytes(text.size()));
    out_ += text;
    return traversal_.locate(check_value_size(out_.size()));
  }

  Status emit_integer(const Type& type, int64_t value) {
    const auto time = format_time(type, value);
    return emit(time ? json_string(*time) : std::to_string(value));
  }

  Status emit_bytes(const Type& type, std::string_view bytes) {
    TRY(check_input());
    if (type.kind == Kind::kString && !is_utf8(bytes)) traversal_.add_note("the string is not UTF-8");
    if (type.kind == Kind::kString) TRY(check_room_for(bytes));
    const Result<std::string> text = bytes_to_json(type, bytes);
    if (!text) {
      TRY(traversal_.spend(conversion_work(type, std::min<size_t>(bytes.size(), kMaxDecimalDigits))));
      traversal_.add_note(text.error().message + ", so it is shown in base64");
      return emit(*bytes_to_json({.kind = Kind::kBytes}, bytes));
    }
    TRY(traversal_.spend(conversion_work(type, bytes.size())));
    return emit(*text);
  }

  Status read_boolean() {
    const uint8_t byte = in_.u8();
    if (byte > 1) return traversal_.error(fmt::format("{} is not a boolean", byte));
    return emit(byte == 1 ? "true" : "false");
  }

  Result<const Member*> read_choice(const Type& type) {
    const int64_t index = in_.varlong();
    TRY(check_input());
    if (index < 0 || index >= std::ssize(type.members))
      return traversal_.error(fmt::format("{} has no index {}", quote(type.name), index));
    return &type.members[static_cast<size_t>(index)];
  }

  Status read_enum(const Type& type) {
    TRY_ASSIGN(const Member* symbol, read_choice(type));
    return emit(json_string(symbol->name));
  }

  Status read_union(const Type& type) {
    TRY_ASSIGN(const Member* branch, read_choice(type));
    const size_t start = out_.size();
    TRY(read_at({}, *branch->type));
    if (!needs_branch_name(type, *branch, std::string_view(out_).substr(start))) return {};
    out_.insert(start, '{' + json_string(branch->name) + ':');
    return emit("}");
  }

  Status read_member(std::string_view name, const Type& type) {
    if (out_.back() != '{') out_ += ',';
    TRY(emit(json_string(name) + ':'));
    return read_at(name, type);
  }

  Status read_record(const Type& type) {
    out_ += '{';
    for (const Member& field : type.members) TRY(read_member(field.name, *field.type));
    return emit("}");
  }

  // A block with a negative count also has its size in bytes.
  Status read_blocks(const auto& read_item) {
    while (const int64_t count = in_.varlong()) {
      if (count < 0) in_.varlong();
      for (int64_t left = count; left != 0; left += count < 0 ? 1 : -1) TRY(read_item());
    }
    return {};
  }

  Status read_array(const Type& type) {
    out_ += '[';
    size_t index = 0;
    TRY(read_blocks([&] {
      if (index > 0) out_ += ',';
      return read_at(index++, type.element());
    }));
    return emit("]");
  }

  Status read_map(const Type& type) {
    out_ += '{';
    std::set<std::string_view> keys;
    TRY(read_blocks([&]() -> Status {
      const std::string_view key = take_sized();
      TRY(check_input());
      TRY(check_room_for(key));
      if (!is_utf8(key)) traversal_.add_note("a key is not UTF-8");
      if (!keys.insert(key).second) traversal_.add_note(fmt::format("the key {} appears twice", quote(key)));
      return read_member(key, type.element());
    }));
    return emit("}");
  }

  Reader in_;  // never on a null pointer, which Reader takes for a failure
  Traversal traversal_;
  std::string out_;
};

}  // namespace

Result<Converted> decode_value(const Type& type, Bytes payload) {
  return Decoder(payload).run(type);
}

}  // namespace moldau::registry::avro
