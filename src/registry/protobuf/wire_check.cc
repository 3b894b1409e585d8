#include "registry/protobuf/wire_check.h"

#include <fmt/format.h>

#include <protozero/pbf_reader.hpp>

#include "base/quote.h"
#include "base/utf8.h"
#include "registry/codec/json_text.h"
#include "registry/codec/traversal.h"

namespace moldau::registry::proto {
namespace {

using Field = pb::FieldDescriptor;
using WireType = protozero::pbf_wire_type;

// To print defaults, the library builds a tree with a node for each value. A node holds the names of its ancestors.
constexpr size_t kNodeBytes = 200;

WireType wire_type_of(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64: return WireType::fixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32: return WireType::fixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE: return WireType::length_delimited;
    default: return WireType::varint;
  }
}

// Throws if a value is malformed. Inside an Any, only the JSON printer would read it, and that does not stop at an error.
size_t count_packed(const Field& field, protozero::pbf_reader& in) {
  if (wire_type_of(field) == WireType::fixed64) return in.get_packed_fixed64().size();
  if (wire_type_of(field) == WireType::fixed32) return in.get_packed_fixed32().size();
  size_t count = 0;
  for ([[maybe_unused]] const uint64_t value : in.get_packed_uint64()) ++count;
  return count;
}

std::string_view take_view(protozero::pbf_reader& in) {
  const protozero::data_view view = in.get_view();
  return {view.data(), view.size()};
}

class WireChecker {
 public:
  explicit WireChecker(size_t input_bytes) : traversal_(input_bytes) {}

  Result<WireSummary> run(const pb::Descriptor& type, std::string_view bytes) {
    TRY(at({}, [&] { return check_message(type, bytes, kNodeBytes); }));
    return summary_;
  }

 private:
  Status at(Traversal::Step step, const auto& check) {
    return traversal_.descend(step, [&]() -> Status {
      try {
        return check();
      } catch (const protozero::end_of_buffer_exception&) {
        return traversal_.error("the data ends early");
      } catch (const protozero::exception&) {
        return traversal_.error("the data is not Protobuf, or has a group, which is not supported");
      }
    });
  }

  Status spend_on_values(const Field& field, size_t count, size_t node_bytes) {
    const int width =
        field.containing_type()->field_count() + (field.enum_type() ? field.enum_type()->value_count() : 0);
    TRY(traversal_.spend(count * static_cast<size_t>(width) / kComparisonsPerUnit));
    return traversal_.spend_on_bytes(count * (node_bytes + field.name().size()));
  }

  Status check_message(const pb::Descriptor& type, std::string_view bytes, size_t node_bytes) {
    if (type.file()->syntax() != pb::FileDescriptor::SYNTAX_PROTO3) summary_.only_proto3 = false;
    for (int index = 0; index < type.field_count(); ++index)
      TRY(spend_on_values(*type.field(index), 1, node_bytes));
    for (protozero::pbf_reader in(bytes.data(), bytes.size()); in.next();) {
      if (const Field* field = type.FindFieldByNumber(static_cast<int>(in.tag())))
        TRY(at(field->name(), [&] { return check_field(*field, in, node_bytes); }));
      else if (type.well_known_type() == pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED)
        in.skip();
      else  // the printer would take it for a wrapper's value
        return traversal_.error(fmt::format("{} has no field number {}", type.full_name(), in.tag()));
    }
    if (type.well_known_type() == pb::Descriptor::WELLKNOWNTYPE_ANY)
      return check_any(*type.file()->pool(), bytes, node_bytes);
    return {};
  }

  Status check_field(const Field& field, protozero::pbf_reader& in, size_t node_bytes) {
    const bool sized = in.wire_type() == WireType::length_delimited;
    if (sized && field.is_packable()) return spend_on_values(field, count_packed(field, in), node_bytes);
    if (in.wire_type() != wire_type_of(field))
      return traversal_.error(fmt::format("the data is not of type {}", field.type_name()));
    if (field.is_repeated()) TRY(spend_on_values(field, 1, node_bytes));
    if (field.containing_type()->well_known_type() == pb::Descriptor::WELLKNOWNTYPE_STRUCT)
      TRY(traversal_.spend(++struct_keys_ /
                           kComparisonsPerUnit));  // each key is compared with the earlier ones
    if (!sized) {
      in.skip();
      return {};
    }
    const std::string_view bytes = take_view(in);
    if (field.message_type())
      return check_message(*field.message_type(), bytes,
                           node_bytes + sizeof(std::string) + field.name().size());
    if (field.type() == Field::TYPE_STRING && !is_utf8(bytes))
      return traversal_.error("the string is not UTF-8");
    return traversal_.spend_on_bytes(bytes.size());
  }

  Status check_any(const pb::DescriptorPool& pool, std::string_view bytes, size_t node_bytes) {
    if (bytes.empty()) return {};
    std::string_view url;
    std::string_view value;
    for (protozero::pbf_reader in(bytes.data(), bytes.size()); in.next(1);) url = take_view(in);
    for (protozero::pbf_reader in(bytes.data(), bytes.size()); in.next(2);) value = take_view(in);
    const pb::Descriptor* type = pool.FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
    if (!type) return traversal_.error(fmt::format("the schema does not import the type {}", quote(url)));
    return at({}, [&] { return check_message(*type, value, node_bytes); });
  }

  Traversal traversal_;
  WireSummary summary_;
  size_t struct_keys_ = 0;
};

}  // namespace

Result<WireSummary> check_wire(const pb::Descriptor& type, std::string_view bytes) {
  TRY(check_value_size(bytes.size()));
  return WireChecker(bytes.size()).run(type, bytes);
}

}  // namespace moldau::registry::proto
