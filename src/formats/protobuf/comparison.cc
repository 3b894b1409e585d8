#include "formats/protobuf/comparison.h"

#include <fmt/format.h>

#include "base/quote.h"
#include "formats/codec/pair_walk.h"
#include "formats/protobuf/file_set.h"
#include "formats/protobuf/library_call.h"

namespace moldau::registry::proto {
namespace {

using Field = pb::FieldDescriptor;

// Types with the same result have the same encoding.
Field::Type encoding_of(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_INT32:
    case Field::TYPE_UINT32:
    case Field::TYPE_UINT64:
    case Field::TYPE_BOOL:
    case Field::TYPE_ENUM: return Field::TYPE_INT64;
    case Field::TYPE_SINT32: return Field::TYPE_SINT64;
    case Field::TYPE_SFIXED32: return Field::TYPE_FIXED32;
    case Field::TYPE_SFIXED64: return Field::TYPE_FIXED64;
    case Field::TYPE_STRING: return Field::TYPE_BYTES;
    default: return field.type();
  }
}

// For two different types with the same encoding.
bool holds_all_values(Field::Type reader, Field::Type writer) {
  switch (reader) {
    case Field::TYPE_INT64: return writer != Field::TYPE_UINT64;
    case Field::TYPE_UINT64: return writer == Field::TYPE_UINT32 || writer == Field::TYPE_BOOL;
    case Field::TYPE_INT32: return writer == Field::TYPE_ENUM || writer == Field::TYPE_BOOL;
    case Field::TYPE_UINT32: return writer == Field::TYPE_BOOL;
    default: return reader == Field::TYPE_SINT64 || reader == Field::TYPE_BYTES;
  }
}

std::string describe_field_type(const Field& field) {
  if (field.is_map()) return "a map";
  if (field.message_type())
    return fmt::format("the {} {}", field.type_name(), quote(field.message_type()->full_name()));
  return field.enum_type() ? "the enum " + quote(field.enum_type()->full_name()) : field.type_name();
}

// The name of a map's entry type follows the name of its field, which may change. A message may move to another package.
bool have_same_encoding(const Field& reader, const Field& writer) {
  if (encoding_of(reader) != encoding_of(writer) || reader.is_map() != writer.is_map()) return false;
  return !reader.message_type() || reader.is_map() ||
         reader.message_type()->name() == writer.message_type()->name();
}

class Comparison {
 public:
  Comparison(const FileSet& reader, const FileSet& writer, Roles roles)
      : reader_(reader), writer_(writer), walk_(roles) {}

  Result<Findings> run() {
    const pb::FileDescriptor& file = writer_.root();
    if (file.package() != reader_.root().package())
      return walk_.error("the package is {} in {writer}, but {} in {reader}", quote(file.package()),
                         quote(reader_.root().package()));
    Findings findings;
    for (int index = 0; index < file.message_type_count(); ++index)
      add_declared(*file.message_type(index), findings);
    return walk_.finish(std::move(findings));
  }

 private:
  // A record may be any message of the file, also a nested one.
  void add_declared(const pb::Descriptor& writer, Findings& findings) {
    if (writer.options().map_entry()) return;
    const pb::Descriptor* reader = reader_.pool().FindMessageTypeByName(writer.full_name());
    if (!reader) {
      findings.add(walk_.error("{reader} lacks the message {}", quote(writer.full_name())));
      return;
    }
    findings.add(compare(*reader, writer), writer.full_name());
    for (int index = 0; index < writer.nested_type_count(); ++index)
      add_declared(*writer.nested_type(index), findings);
  }

  Findings compare(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    return walk_.visit({&reader, &writer}, [&] {
      Findings findings;
      for (int index = 0; index < reader.field_count() && walk_.spend(4); ++index)
        findings.add(compare_field(*reader.field(index), writer), reader.field(index)->name());
      for (int index = 0; index < reader.oneof_decl_count(); ++index)
        findings.add(check_exclusive(*reader.oneof_decl(index), writer), reader.oneof_decl(index)->name());
      for (int index = 0; index < writer.oneof_decl_count(); ++index)
        findings.add(check_choices_known(reader, *writer.oneof_decl(index)),
                     writer.oneof_decl(index)->name());
      return findings;
    });
  }

  Findings compare_field(const Field& reader, const pb::Descriptor& message) {
    const Field* writer = message.FindFieldByNumber(reader.number());
    Findings findings;
    if (reader.is_required() && (!writer || !writer->is_required()))
      findings.add(walk_.error("{reader} requires this field, but {writer} may leave it out"));
    if (const Field* named = message.FindFieldByName(reader.name()); named && named != writer)
      findings.add(
          walk_.warning("its number is {} in {writer}, but {} in {reader}, so it does not get its value",
                        named->number(), reader.number()));
    if (!writer) return findings;
    if (!have_same_encoding(reader, *writer)) {
      const std::string other_name =
          writer->name() == reader.name()
              ? ""
              : fmt::format(" in {} with the same field number", quote(writer->name()));
      findings.add(walk_.error("{writer} writes {}, which {reader} cannot read as {}",
                               describe_field_type(*writer) + other_name, describe_field_type(reader)));
      return findings;
    }
    findings.add(compare_labels(reader, *writer));
    findings.add(compare_values(reader, *writer));
    return findings;
  }

  Findings compare_labels(const Field& reader, const Field& writer) {
    if (!writer.is_repeated() || reader.is_repeated()) return {};
    if (writer.is_packable())
      return walk_.error("{writer} writes a list of numbers, but {reader} expects one number");
    return walk_.warning("{writer} writes a list, and {reader} keeps one value of it");
  }

  Findings compare_values(const Field& reader, const Field& writer) {
    if (const pb::Descriptor* message = writer.message_type()) {
      const bool is_declared =
          message->file() == &writer_.root() && !writer.is_map() &&
          message->full_name() == reader.message_type()->full_name();  // see add_declared()
      return is_declared ? Findings() : compare(*reader.message_type(), *message);
    }
    if (reader.enum_type() && writer.enum_type()) return compare_enums(reader, *writer.enum_type());
    if (reader.type() == writer.type() || holds_all_values(reader.type(), writer.type())) return {};
    return lose_values(reader, "{writer} writes {}, and not every such value fits into {} in {reader}",
                       describe_field_type(writer), describe_field_type(reader));
  }

  Findings compare_enums(const Field& reader, const pb::EnumDescriptor& writer) {
    if (reader.enum_type()->full_name() != writer.full_name())
      return lose_values(reader, "{writer} writes the enum {}, and {reader} takes its numbers for {}",
                         quote(writer.full_name()), describe_field_type(reader));
    Findings findings;
    for (int index = 0; index < writer.value_count() && walk_.spend(1); ++index) {
      const pb::EnumValueDescriptor& value = *writer.value(index);
      if (const auto* named = reader.enum_type()->FindValueByName(value.name());
          named && named->number() != value.number())
        findings.add(walk_.warning("{} is {} in {writer}, but {} in {reader}, so the value changes",
                                   quote(value.name()), value.number(), named->number()));
      if (!reader.enum_type()->FindValueByNumber(value.number()))
        findings.add(lose_values(reader, "{reader} has no name for {}, which is {} in {writer}",
                                 value.number(), quote(value.name())));
    }
    return findings;
  }

  // In proto2, a number that the enum lacks leaves the field unset. That makes the record invalid if the field is required.
  Findings lose_values(const Field& reader, std::string_view text, const auto&... values) {
    return reader.is_required() && reader.enum_type() ? walk_.error(text, values...)
                                                      : walk_.warning(text, values...);
  }

  Findings check_exclusive(const pb::OneofDescriptor& reader, const pb::Descriptor& writer) {
    const Field* first = nullptr;
    for (int index = 0; index < reader.field_count(); ++index) {
      const Field* field = writer.FindFieldByNumber(reader.field(index)->number());
      if (!first) first = field;
      if (!field || field == first ||
          (field->containing_oneof() && field->containing_oneof() == first->containing_oneof()))
        continue;
      return walk_.error("{writer} may set both {} and {}, but this oneof of {reader} keeps only one",
                         quote(first->name()), quote(field->name()));
    }
    return {};
  }

  // A reader that knows only some fields of a oneof takes each other choice for "nothing is set".
  Findings check_choices_known(const pb::Descriptor& reader, const pb::OneofDescriptor& writer) {
    Findings findings;
    bool knows_one = false;
    for (int index = 0; index < writer.field_count(); ++index) {
      if (reader.FindFieldByNumber(writer.field(index)->number()))
        knows_one = true;
      else
        findings.add(
            walk_.error("{reader} lacks the choice {} of this oneof", quote(writer.field(index)->name())));
    }
    return knows_one ? findings : Findings();
  }

  const FileSet& reader_;
  const FileSet& writer_;
  PairWalk<std::pair<const pb::Descriptor*, const pb::Descriptor*>> walk_;
};

}  // namespace

Status check_files(const SchemaSource& source) {
  return call_library([&] { return FileSet().build(source); });
}

Result<Findings> compare(const SchemaSource& reader, const SchemaSource& writer, Roles roles) {
  return call_library([&]() -> Result<Findings> {
    FileSet reader_files;
    FileSet writer_files;
    TRY(reader_files.build(reader));
    TRY(writer_files.build(writer));
    return Comparison(reader_files, writer_files, roles).run();
  });
}

}  // namespace moldau::registry::proto
