#include <absl/container/btree_map.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/json/json_scan.h"
#include "base/utf8.h"
#include "formats/protobuf/scalars.h"
#include "formats/protobuf/special_texts.h"
#include "formats/protobuf/wire_fields.h"

namespace moldau::registry::proto {
namespace {

Occurrences of_field(Occurrences all, int index) {
  const auto found = std::ranges::equal_range(all, index, {}, &Occurrence::field);
  return {found.begin(), found.end()};
}

std::string_view last_bytes(Occurrences values) {
  return values.empty() ? "" : values.back().bytes;
}

Seconds seconds_in(const pb::Descriptor& type, Occurrences all) {
  const auto bits = [&](int index) { return bits_of(*type.field(index), last_bytes(of_field(all, index))); };
  return {static_cast<int64_t>(bits(0)), static_cast<int32_t>(bits(1))};
}

std::optional<std::string> mask_text(Occurrences paths) {
  std::string text;
  for (const Occurrence& path : paths) {
    const auto part = format_mask_path(path.bytes);
    if (!part) return std::nullopt;
    text += (text.empty() ? "" : ",") + *part;
  }
  return text;
}

class MessageDecoder {
 public:
  MessageDecoder(size_t input_bytes, const FindMessage& find) : find_(find), traversal_(input_bytes) {}

  Result<Converted> run(const pb::Descriptor& type, const Occurrence& whole) {
    TRY(traversal_.descend({}, [&] { return read_message(type, {&whole, 1}); }));
    return Converted{std::move(out_), traversal_.note(), type.full_name()};
  }

 private:
  Status emit(std::string_view text) {
    TRY(traversal_.spend_on_bytes(text.size()));
    if (const Status fits = check_value_size(out_.size() + text.size()); !fits)
      return traversal_.abort(fits.error().message);
    out_ += text;
    return {};
  }

  void separate() {
    if (out_.back() != '{' && out_.back() != '[') out_ += ',';
  }

  Status read_message(const pb::Descriptor& type, Occurrences parts) {
    TRY_ASSIGN(const auto all, split_fields(type, parts, traversal_));
    std::optional<std::string> text;
    switch (type.well_known_type()) {
      case pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED: break;
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP: text = format_timestamp(seconds_in(type, all)); break;
      case pb::Descriptor::WELLKNOWNTYPE_DURATION: text = format_duration(seconds_in(type, all)); break;
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK: text = mask_text(all); break;
      case pb::Descriptor::WELLKNOWNTYPE_ANY: return read_any(type, all);
      case pb::Descriptor::WELLKNOWNTYPE_VALUE: return read_dynamic(type, all);
      default: return read_field(*type.field(0), all);  // a wrapper, a Struct or a ListValue
    }
    if (text) return emit(json_string(*text));
    if (has_special_form(type)) traversal_.add_note("it is not a valid " + type.name());
    out_ += '{';
    TRY(read_members(type, all));
    return emit("}");
  }

  Status read_members(const pb::Descriptor& type, Occurrences all) {
    for (int index = 0; index < type.field_count(); ++index) {
      const Field& field = *type.field(index);
      const Occurrences values = of_field(all, index);
      if (values.empty() && field.is_required())
        traversal_.add_note("a required field is missing: " + field.name());
      if (values.empty() && !lacks_presence(field)) continue;
      separate();
      TRY(emit(json_string(field.name()) + ':'));
      TRY(traversal_.descend(field.name(), [&] { return read_field(field, values); }));
    }
    return {};
  }

  Status read_field(const Field& field, Occurrences values) {
    if (field.is_map()) return read_map(*field.message_type(), values);
    if (field.is_repeated()) return read_list(field, values);
    return read_value(field, values);
  }

  Status read_value(const Field& field, Occurrences parts) {
    if (field.message_type()) return read_message(*field.message_type(), parts);
    TRY_ASSIGN(const std::string text, scalar(field, parts));
    return emit(text);
  }

  Result<std::string> scalar(const Field& field, Occurrences values) {
    if (field.type() == Field::TYPE_STRING) {
      TRY(traversal_.locate(check_value_size(string_bytes_ += json::escaped_size(last_bytes(values)))));
      if (!is_utf8(last_bytes(values))) traversal_.add_note("the string is not UTF-8");
    }
    return scalar_to_json(field, last_bytes(values));
  }

  Status read_list(const Field& field, Occurrences values) {
    out_ += '[';
    size_t index = 0;
    const auto read_element = [&](const Occurrence& element) {
      separate();
      return traversal_.descend(index++, [&] { return read_value(field, {&element, 1}); });
    };
    for (const Occurrence& value : values) {
      if (!field.is_packable()) TRY(read_element(value));
      for (std::string_view rest = value.bytes; field.is_packable() && !rest.empty();) {
        const auto bytes = take_wire_value(wire_type_of(field), rest);
        if (!bytes) return traversal_.error("the data ends early, or has an invalid number");
        TRY(read_element({*bytes}));
      }
    }
    return emit("]");
  }

  Status read_map(const pb::Descriptor& entry, Occurrences entries) {
    absl::btree_map<std::string, const Occurrence*> by_key;  // the last of a key counts
    for (const Occurrence& each : entries) {
      TRY_ASSIGN(const auto pair, split_fields(entry, {&each, 1}, traversal_));
      TRY_ASSIGN(const std::string key, scalar(*entry.field(0), of_field(pair, 0)));
      by_key[key.starts_with('"') ? key.substr(1, key.size() - 2) : key] = &each;
    }
    out_ += '{';
    for (const auto& [key, each] : by_key) {
      TRY_ASSIGN(const auto pair, split_fields(entry, {each, 1}, traversal_));
      separate();
      TRY(emit('"' + key + "\":"));
      TRY(traversal_.descend(key, [&] { return read_value(*entry.field(1), of_field(pair, 1)); }));
    }
    return emit("}");
  }

  Status read_dynamic(const pb::Descriptor& type, Occurrences all) {
    const Field& kind = *type.field(all.empty() ? 0 : all.front().field);
    TRY(read_value(kind, all));
    if (kind.type() == Field::TYPE_DOUBLE && out_.back() == '"')
      traversal_.add_note("the number is not finite");
    return {};
  }

  Status read_any(const pb::Descriptor& any, Occurrences all) {
    if (all.empty()) return emit("{}");
    out_ += R"({"@type":)";
    TRY(read_value(*any.field(0), of_field(all, 0)));
    const Occurrence content{last_bytes(of_field(all, 1))};
    if (const pb::Descriptor* type = find_(last_bytes(of_field(all, 0)))) {
      const size_t start = out_.size();
      if (traversal_.descend({}, [&] { return read_content(*type, {&content, 1}); })) return emit("}");
      traversal_.add_note("it is not a valid " + type->full_name());
      out_.resize(start);
    }
    TRY(traversal_.check_not_aborted());
    return emit(fmt::format(R"(,"{}":{}}})", kOpaqueMember, scalar_to_json(*any.field(1), content.bytes)));
  }

  Status read_content(const pb::Descriptor& type, Occurrences content) {
    if (has_special_form(type)) {
      out_ += R"(,"value":)";
      return read_message(type, content);
    }
    TRY_ASSIGN(const auto all, split_fields(type, content, traversal_));
    return read_members(type, all);
  }

  const FindMessage& find_;
  Traversal traversal_;
  std::string out_;
  size_t string_bytes_ = 0;
};

}  // namespace

Result<Converted> decode_message(const pb::Descriptor& type, std::string_view bytes,
                                 const FindMessage& find) {
  TRY(check_value_size(bytes.size()));
  return MessageDecoder(bytes.size(), find).run(type, {bytes});
}

}  // namespace moldau::registry::proto
