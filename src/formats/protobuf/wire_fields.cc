#include "formats/protobuf/wire_fields.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::registry::proto {
namespace {

constexpr size_t kUnitsPerOccurrence = 15;  // which bounds their memory

std::optional<uint64_t> take_wire_varint(std::string_view& rest) {
  uint64_t number = 0;
  for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(rest.front());
    rest.remove_prefix(1);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return number;
  }
  return std::nullopt;
}

void drop_replaced_members(const pb::Descriptor& type, std::vector<Occurrence>& found) {
  constexpr int kUnseen = -2, kReplaced = -1;
  std::vector<int> chosen(static_cast<size_t>(type.oneof_decl_count()), kUnseen);
  for (auto at = found.rbegin(); at != found.rend(); ++at) {
    const pb::OneofDescriptor* oneof = type.field(at->field)->containing_oneof();
    if (!oneof) continue;
    int& member = chosen[static_cast<size_t>(oneof->index())];
    at->field = member = member == kUnseen || member == at->field ? at->field : kReplaced;
  }
  std::erase_if(found, [](const Occurrence& each) { return each.field == kReplaced; });
}

Status take_field(const pb::Descriptor& type, std::string_view& rest, Traversal& traversal,
                  std::vector<Occurrence>& found) {
  const uint64_t tag = take_wire_varint(rest).value_or(0);
  const auto wire = static_cast<WireType>(tag % 8);
  if (tag < 8 || tag > UINT32_MAX || (wire > WireType::length_delimited && wire != WireType::fixed32))
    return traversal.error("the data is not Protobuf, or has a group, which is not supported");
  const Field* field = type.FindFieldByNumber(static_cast<int>(tag / 8));
  return traversal.descend(field ? Traversal::Step(field->name()) : Traversal::Step(), [&]() -> Status {
    const auto bytes = take_wire_value(wire, rest);
    if (!bytes) return traversal.error("the data ends early");
    if (!field)
      traversal.add_note(fmt::format("{} has no field number {}", type.full_name(), tag / 8));
    else if (wire == wire_type_of(*field) || (wire == WireType::length_delimited && field->is_packable()))
      found.push_back({*bytes, field->index()});
    else
      traversal.add_note(fmt::format("the data is not of type {}", field->type_name()));
    return traversal.spend(kUnitsPerOccurrence);
  });
}

}  // namespace

std::optional<std::string_view> take_wire_value(WireType type, std::string_view& rest) {
  std::optional<uint64_t> size = type == WireType::fixed32 ? 4 : 8;
  if (type == WireType::length_delimited) size = take_wire_varint(rest);
  if (std::string_view after = rest; type == WireType::varint)
    size = take_wire_varint(after) ? std::optional(rest.size() - after.size()) : std::nullopt;
  if (!size || *size > rest.size()) return std::nullopt;
  const std::string_view value = rest.substr(0, *size);
  rest.remove_prefix(*size);
  return value;
}

Result<std::vector<Occurrence>> split_fields(const pb::Descriptor& type, Occurrences parts,
                                             Traversal& traversal) {
  TRY(traversal.spend(static_cast<size_t>(type.field_count())));
  std::vector<Occurrence> found;
  for (const Occurrence& part : parts)
    for (std::string_view rest = part.bytes; !rest.empty();) TRY(take_field(type, rest, traversal, found));
  drop_replaced_members(type, found);
  if (!std::ranges::is_sorted(found, {}, &Occurrence::field))
    std::ranges::stable_sort(found, {}, &Occurrence::field);
  return found;
}

}  // namespace moldau::registry::proto
