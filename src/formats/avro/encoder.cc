#include "formats/avro/encoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

#include "base/quote.h"
#include "formats/avro/byte_values.h"
#include "formats/avro/times.h"
#include "formats/codec/json_text.h"
#include "formats/codec/traversal.h"

namespace moldau::registry::avro {
namespace {

Shape shape_of(const json::Value& value) {
  if (value.is_null()) return Shape::kNull;
  if (value.is_bool()) return Shape::kBoolean;
  if (value.is_number()) return Shape::kNumber;
  if (value.is_string()) return Shape::kString;
  return value.is_array() ? Shape::kArray : Shape::kObject;
}

// The order in which a union's branches are tried. Those that may round a number come after those that cannot.
enum class Fit { kNamed, kSameShape, kDouble, kFloat, kConverted, kOtherShape };

Fit fit_of(const Type& type, const json::Value& value) {
  const bool is_integer = type.kind == Kind::kInt || type.kind == Kind::kLong;
  const bool is_decimal = type.logical == Logical::kDecimal || type.logical == Logical::kBigDecimal;
  if ((is_integer && value.is_double()) || (is_decimal && value.is_number())) return Fit::kConverted;
  if (type.shape() != shape_of(value)) return Fit::kOtherShape;
  if (type.kind == Kind::kDouble) return Fit::kDouble;
  return type.kind == Kind::kFloat ? Fit::kFloat : Fit::kSameShape;
}

std::string list_members(const Type& type) {
  constexpr size_t kMaxListBytes = 200;
  std::string out;
  for (const Member& member : type.members) {
    if (out.size() > kMaxListBytes) return out + ", ...";
    out += (out.empty() ? "" : ", ") + quote(member.name);
  }
  return out;
}

class Encoder {
 public:
  explicit Encoder(const JsonDocument& document) : numbers_(document), traversal_(document.compact.size()) {}

  Result<std::string> run(const Type& type, const json::Value& value) {
    // 1.0 is an integer only if need be, because a union may have a record with a double too.
    if (!write(type, value)) {
      out_.clear();
      takes_whole_fractions_ = true;
      TRY(traversal_.check_not_aborted());
      TRY(write(type, value));
    }
    TRY(check_value_size(out_.size()));
    return std::move(out_);
  }

 private:
  Status write(const Type& type, const json::Value& value) {
    if (value.is_string()) TRY(traversal_.spend_on_bytes(value.get_string().size()));
    switch (type.kind) {
      case Kind::kNull: return value.is_null() ? Status() : expected("null", value);
      case Kind::kBoolean: return write_boolean(value);
      case Kind::kInt:
      case Kind::kLong: return write_integer(type, value);
      case Kind::kFloat: return write_float<float>(type, value);
      case Kind::kDouble: return write_float<double>(type, value);
      case Kind::kBytes:
      case Kind::kString:
      case Kind::kFixed: return write_bytes(type, value);
      case Kind::kRecord: return write_record(type, value);
      case Kind::kEnum: return write_enum(type, value);
      case Kind::kArray: return write_array(type, value);
      case Kind::kMap: return write_map(type, value);
      case Kind::kUnion: return write_union(type, value);
    }
    std::unreachable();
  }

  Status write_at(Traversal::Step step, const Type& type, const json::Value& value) {
    if (const Status fits = check_value_size(out_.size()); !fits)
      return traversal_.abort(fits.error().message);
    return traversal_.descend(step, [&] { return write(type, value); });
  }

  Status expected(std::string_view what, const json::Value& value) {
    return traversal_.error(numbers_.mismatch(what, value));
  }
  void write_count(size_t count) { append_long(out_, static_cast<int64_t>(count)); }

  Status write_boolean(const json::Value& value) {
    if (!value.is_bool()) return expected("true or false", value);
    out_ += value.get_bool() ? '\1' : '\0';
    return {};
  }

  Status write_integer(const Type& type, const json::Value& value) {
    const auto number = value.is_string() ? parse_time(type, value.get_string())
                                          : exact_integer<int64_t>(numbers_.text_of(value));
    if (number && (takes_whole_fractions_ || !value.is_double()) &&
        (type.kind == Kind::kLong || std::in_range<int32_t>(*number))) {
      append_long(out_, *number);
      return {};
    }
    if (const auto example = format_time(type, 0))
      return expected("a value such as " + quote(*example), value);
    return expected(type.kind == Kind::kInt ? "a 32-bit integer" : "a 64-bit integer", value);
  }

  template <class Float>
  Status write_float(const Type& type, const json::Value& value) {
    static_assert(std::endian::native == std::endian::little);
    const auto number = nearest_float<Float>(numbers_.text_of(value));
    if (!number || (value.is_string() && std::isfinite(*number))) return expected("a " + type.name, value);
    out_.append(reinterpret_cast<const char*>(&*number), sizeof(Float));
    return {};
  }

  Status write_bytes(const Type& type, const json::Value& value) {
    TRY_ASSIGN(const std::string bytes,
               traversal_.locate(in_default_ ? bytes_from_default(type, value)
                                             : bytes_from_json(type, value, numbers_)));
    TRY(traversal_.spend(conversion_work(type, bytes.size())));
    if (type.kind != Kind::kFixed)
      write_count(bytes.size());
    else if (bytes.size() != type.size)
      return traversal_.error(fmt::format("expected {} bytes, found {}", type.size, bytes.size()));
    out_ += bytes;
    return {};
  }

  Status write_enum(const Type& type, const json::Value& value) {
    const auto symbol = json::as_string(&value);
    if (!symbol || !type.positions.contains(*symbol)) return expected("one of " + list_members(type), value);
    write_count(type.positions.at(*symbol));
    return {};
  }

  Status write_record(const Type& type, const json::Value& value) {
    if (!value.is_object()) return expected("an object", value);
    for (const auto& member : value.get_object()) {
      const std::string_view name = member.key();
      TRY(traversal_.spend_on_bytes(name.size()));
      if (!in_default_ && !type.positions.contains(name))
        return traversal_.error(fmt::format("{} has no field {}", quote(type.name), quote(name)));
    }
    for (const Member& field : type.members) {
      const json::Value* given = json::find(&value, field.name);
      TRY(given ? write_at(field.name, *field.type, *given) : write_default(field));
    }
    return {};
  }

  Status write_default(const Member& field) {
    if (!field.default_value)
      return traversal_.descend(field.name,
                                [&] { return traversal_.error("it is missing, and has no default"); });
    const bool outer = std::exchange(in_default_, true);
    Status status = write_at(field.name, *field.type, *field.default_value);
    in_default_ = outer;
    if (!status && !outer) status.error().message += " (in the schema's default)";
    return status;
  }

  Status write_array(const Type& type, const json::Value& value) {
    const json::Array* array = value.if_array();
    if (!array) return expected("an array", value);
    if (!array->empty()) write_count(array->size());
    for (size_t index = 0; index < array->size(); ++index)
      TRY(write_at(index, type.element(), (*array)[index]));
    write_count(0);
    return {};
  }

  Status write_map(const Type& type, const json::Value& value) {
    const json::Object* object = value.if_object();
    if (!object) return expected("an object", value);
    if (!object->empty()) write_count(object->size());
    for (const auto& entry : *object) {
      const std::string_view key = entry.key();
      write_count(key.size());
      out_ += key;
      TRY(write_at(key, type.element(), entry.value()));
    }
    write_count(0);
    return {};
  }

  struct Candidate {
    size_t branch;
    const json::Value* value;
    Fit fit;
  };

  // A default takes the first branch that fits.
  std::vector<Candidate> candidates(const Type& type, const json::Value& value) const {
    std::vector<Candidate> out;
    if (!in_default_ && value.is_object() && value.get_object().size() == 1) {
      const auto& only = *value.get_object().begin();
      if (const auto named = type.positions.find(std::string_view(only.key())); named != type.positions.end())
        out.push_back({named->second, &only.value(), Fit::kNamed});
    }
    for (size_t branch = 0; branch < type.members.size(); ++branch)
      out.push_back(
          {branch, &value, in_default_ ? Fit::kOtherShape : fit_of(*type.members[branch].type, value)});
    std::ranges::stable_sort(out, {}, &Candidate::fit);
    return out;
  }

  Status write_union(const Type& type, const json::Value& value) {
    TRY(traversal_.spend(type.members.size() / 4));
    const size_t start = out_.size();
    Status first_error;
    for (const Candidate& candidate : candidates(type, value)) {
      write_count(candidate.branch);
      Status status = write_at({}, *type.members[candidate.branch].type, *candidate.value);
      if (status) return {};
      TRY(traversal_.check_not_aborted());
      if (candidate.fit != Fit::kOtherShape && first_error.has_value()) first_error = std::move(status);
      out_.resize(start);
    }
    TRY(first_error);
    return expected("one of the types " + list_members(type), value);
  }

  JsonNumbers numbers_;
  Traversal traversal_;
  std::string out_;
  bool takes_whole_fractions_ = false;
  bool in_default_ = false;  // the value is from the schema, in the specification's notation
};

}  // namespace

Result<std::string> encode_value(const Type& type, std::string_view json_text) {
  TRY_ASSIGN(const JsonDocument document, read_json_to_encode(json_text));
  return Encoder(document).run(type, document.value);
}

}  // namespace moldau::registry::avro
