#include "formats/protobuf/checker.h"

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include "base/reader.h"
#include "base/utf8.h"
#include "formats/codec/payload_fault.h"

namespace moldau::registry::proto {
namespace {

constexpr auto kGroupStart = static_cast<WireType>(3), kGroupEnd = static_cast<WireType>(4);
constexpr size_t kMaxMessageDepth = 100;  // as in the libraries of Java, C++ and Python
constexpr size_t kUnitsPerField = 3;
constexpr std::string_view kNotProtobuf = "the data ends early, or is not Protobuf";

using Seen = absl::InlinedVector<bool, 64>;  // by the index of a field; empty in proto3

class MessageChecker {
 public:
  explicit MessageChecker(WorkBudget& work) : work_(work) {}

  Status run(const pb::Descriptor& type, Bytes payload) {
    Reader in(payload);
    if (message(&type, in, 0, 0)) return {};
    return fault_.error();
  }

 private:
  // Reads to the end of `in`, or else to that of the group with this number. An unknown group has no type.
  bool message(const pb::Descriptor* type, Reader& in, uint32_t group, size_t depth) {
    if (depth > kMaxMessageDepth)
      return fault_.set(fmt::format("nested more than {} levels deep", kMaxMessageDepth));
    Seen seen(type && !is_proto3(*type->file()) ? static_cast<size_t>(type->field_count()) : 0);
    if (!work_.spend(1 + seen.size())) return fault_.set_limit(work_);
    while (group != 0 || in.remaining() > 0) {
      if (!work_.spend(kUnitsPerField)) return fault_.set_limit(work_);
      const uint32_t tag = take_small(in);
      const auto wire = static_cast<WireType>(tag % 8);
      if (tag < 8) return fault_.set(kNotProtobuf);
      if (wire == kGroupEnd && tag / 8 == group) break;
      const Field* field = type ? type->FindFieldByNumber(static_cast<int>(tag / 8)) : nullptr;
      if (!field && !unknown_field(wire, tag / 8, in, depth)) return false;
      if (field && !known_field(*field, wire, in, depth)) return fault_.in_field(field->name());
      if (field && !seen.empty()) seen[static_cast<size_t>(field->index())] = true;
    }
    return !type || has_required(*type, seen);
  }

  bool has_required(const pb::Descriptor& type, const Seen& seen) {
    for (size_t index = 0; index < seen.size(); ++index)
      if (const Field& field = *type.field(static_cast<int>(index)); field.is_required() && !seen[index])
        return fault_.set("it is required, but missing") || fault_.in_field(field.name());
    return true;
  }

  // A tag or a length. The reader fails if it has more than 32 bits.
  static uint32_t take_small(Reader& in) {
    constexpr ptrdiff_t kMaxBytes = 5;
    const uint8_t* start = in.cursor();
    const uint32_t number = in.uvarint();
    if (in.ok() && in.cursor() - start == kMaxBytes && in.cursor()[-1] > 0x0f) in.set_failed();
    return in.ok() ? number : 0;
  }

  bool scalar(WireType wire, Reader& in) {
    switch (wire) {
      case WireType::varint: in.varlong(); break;
      case WireType::fixed32: in.skip(sizeof(uint32_t)); break;
      case WireType::fixed64: in.skip(sizeof(uint64_t)); break;
      case WireType::length_delimited: in.skip(take_small(in)); break;
      default: in.set_failed();
    }
    return in.ok() || fault_.set(kNotProtobuf);
  }

  bool unknown_field(WireType wire, uint32_t number, Reader& in, size_t depth) {
    return wire == kGroupStart ? message(nullptr, in, number, depth + 1) : scalar(wire, in);
  }

  // Libraries take data of another type for an unknown field, so their readers would silently get the default.
  bool known_field(const Field& field, WireType wire, Reader& in, size_t depth) {
    if (wire == kGroupStart && field.type() == Field::TYPE_GROUP)
      return message(field.message_type(), in, static_cast<uint32_t>(field.number()), depth + 1);
    const WireType own = wire_type_of(field);
    if (wire != own && (wire != WireType::length_delimited || !field.is_packable()))
      return fault_.set(fmt::format("the data is not of type {}", field.type_name()));
    if (wire != WireType::length_delimited) return scalar(wire, in);
    const Bytes bytes = in.bytes(take_small(in));
    if (!in.ok()) return fault_.set(kNotProtobuf);
    Reader inner(bytes);
    if (field.type() == Field::TYPE_MESSAGE) return message(field.message_type(), inner, 0, depth + 1);
    if (!work_.spend(wire == own ? bytes.size() / kCheckedBytesPerUnit : bytes.size()))
      return fault_.set_limit(work_);
    while (wire != own && inner.remaining() > 0)
      if (!scalar(own, inner)) return false;
    return field.type() != Field::TYPE_STRING || !is_proto3(*field.file()) || is_utf8(as_text(bytes)) ||
           fault_.set("the string is not UTF-8");
  }

  WorkBudget& work_;
  PayloadFault fault_;
};

}  // namespace

Status check_message(const pb::Descriptor& type, Bytes payload, WorkBudget& work) {
  return MessageChecker(work).run(type, payload);
}

}  // namespace moldau::registry::proto
