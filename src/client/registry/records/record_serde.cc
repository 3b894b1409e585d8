#include "client/registry/records/record_serde.h"

#include <fmt/format.h>

#include "client/registry/records/internal_records.h"
#include "client/registry/records/plain_numbers.h"
#include "client/registry/records/wire_format.h"
#include "formats/compile.h"

namespace moldau::registry {
namespace {

std::string_view format_name(SchemaType type) {
  if (type == SchemaType::kAvro) return "avro";
  return type == SchemaType::kProtobuf ? "protobuf" : "json";
}

Result<LoadedCodec> load_codec(const SchemaSource& source, std::string_view name) {
  auto codec = compile_schema(source);
  if (!codec) return invalid_request(fmt::format("{} cannot be used: {}", name, codec.error().message));
  size_t bytes = source.root.text.size();
  for (const SchemaText& reference : source.references) bytes += reference.text.size();
  return LoadedCodec{*std::move(codec), source.type, bytes};
}

Decoding decode_payload(const LoadedCodec& loaded, Bytes payload, std::string_view name,
                        std::optional<int32_t> id) {
  // A decoding can take many times the record's size, and those of the console run inside the broker.
  static std::mutex turn;
  const std::lock_guard lock(turn);
  auto json = loaded.codec->decode(payload);
  if (!json) return invalid_request(fmt::format("it does not match {}: {}", name, json.error().message));
  return Decoded{std::move(json->data), format_name(loaded.type), id, std::move(json->message),
                 std::move(json->note)};
}

// A mirror puts a prefix before the topic's name.
bool are_of_other_topics(const Subjects& subjects, std::string_view topic) {
  return !subjects.names.empty() && std::ranges::all_of(subjects.names, [&](const std::string& name) {
    return (name.ends_with("-key") || name.ends_with("-value")) &&
           !fmt::format(".{}", topic).ends_with('.' + name.substr(0, name.rfind('-')));
  });
}

Status check_schema_choice(const SchemaChoice& choice) {
  if (!choice.is_set()) return invalid_request("a schema id, a subject or a message is needed");
  if (choice.id && !choice.subject.empty()) return invalid_request("a schema id excludes a subject");
  if (choice.version && choice.subject.empty()) return invalid_request("a version needs a subject");
  if (choice.id.value_or(1) < 1 || choice.version.value_or(1) < 1)
    return invalid_request("schema ids and versions start at 1");
  // Each context has ids of its own, and a record carries only the id.
  if (choice.subject.starts_with(":."))
    return invalid_request(
        "a schema context belongs in the registry's URL, as in /contexts/.NAME, and not in the subject");
  return {};
}

}  // namespace

Decoding RecordSerde::decode(std::string_view topic, const RecordView& record, Part part,
                             const DecodeOptions& options) {
  const std::optional<Bytes> bytes = bytes_of(record, part);
  if (!bytes || options.format == PartFormat::kBytes) return std::nullopt;
  if (is_number(options.format)) return decode_number(options.format, *bytes);
  if (has_internal_records(topic)) return decode_internal_record(topic, record, part);
  if (!options.message.empty()) {
    TRY_ASSIGN(const LoadedCodec loaded, local_codec(options.message, Reload::kIfStale));
    Decoding usual = decode_payload(loaded, bare_protobuf(*bytes), options.message, std::nullopt);
    const auto levels = static_cast<int32_t>(std::ranges::count(options.message, '.')) + 1;
    return usual || levels <= 3
               ? std::move(usual)
               : decode_payload(loaded, bare_protobuf(*bytes, levels), options.message, std::nullopt);
  }
  TRY_ASSIGN(const auto frame, read_schema_frame(record, part));
  if (!frame) return std::nullopt;
  const Reload reload = options.may_ask_registry || !has_registry() ? Reload::kIfStale : Reload::kNever;
  // A 64-bit number from 2^24 on begins like a schema id.
  const bool needs_evidence = options.format == PartFormat::kAuto && frame->payload.size() < bytes->size();
  const bool may_be_number = needs_evidence && bytes->size() == sizeof(int64_t);
  if (may_be_number && part == Part::kKey) {
    TRY_ASSIGN(const bool has_subject, has_key_subject(topic, reload));
    if (!has_subject) return std::nullopt;
  }
  const auto subjects = [&] {
    return subjects_.get(frame->address.path, reload, [&] { return registry_.subjects_of(frame->address); });
  };
  if (options.check_subjects) {
    TRY_ASSIGN(const Subjects known, subjects());
    TRY(options.check_subjects(known.names));
  }
  TRY_ASSIGN(const LoadedCodec loaded, registered_codec(frame->address, {}, reload));
  TRY_ASSIGN(auto decoded,
             decode_payload(loaded, as_bytes(frame->payload), frame->address.name, frame->address.id));
  if ((may_be_number || (needs_evidence && part == Part::kKey && !decoded->note.empty())) &&
      are_of_other_topics(subjects().value_or(Subjects()), topic))
    return invalid_request(fmt::format(
        "it may only look like {}, which belongs to other topics; choose its format", frame->address.name));
  return decoded;
}

Result<bool> RecordSerde::has_key_subject(std::string_view topic, Reload reload) {
  TRY_ASSIGN(const SchemaAddress subject,
             SchemaAddress::of_subject(fmt::format("{}-key", topic), std::nullopt));
  const auto found = subjects_.get(subject.path, reload, [&]() -> Result<Subjects> {
    TRY(registry_.id_of(subject));
    return {};
  });
  if (!found && found.error().code != ErrorCode::kInvalidRequest) return std::unexpected(found.error());
  if (!found && topic.contains('.'))
    return has_key_subject(topic.substr(topic.find('.') + 1), reload);  // of a mirror
  return found.has_value();
}

Result<SchemaChoice> RecordSerde::resolve(const SchemaChoice& choice) {
  if (choice.format != PartFormat::kAuto) return choice;
  TRY(check_schema_choice(choice));
  SchemaChoice resolved{.id = choice.id, .message = choice.message};
  if (!choice.subject.empty()) {
    TRY_ASSIGN(const SchemaAddress subject, SchemaAddress::of_subject(choice.subject, choice.version));
    TRY_ASSIGN(resolved.id, registry_.id_of(subject));
  }
  TRY(chosen_codec(resolved, Reload::kAlways));
  return resolved;
}

Result<Encoded> RecordSerde::encode(const SchemaChoice& choice, std::string_view json) {
  if (is_number(choice.format)) return encode_number(choice.format, json);
  TRY(check_schema_choice(choice));
  TRY_ASSIGN(const SchemaChoice resolved, choice.subject.empty() ? choice : resolve(choice));
  TRY_ASSIGN(const LoadedCodec loaded, chosen_codec(resolved, Reload::kIfStale));
  TRY_ASSIGN(Converted payload, loaded.codec->encode(json));
  return Encoded{resolved.id ? with_schema_id(*resolved.id, payload.data) : std::move(payload.data),
                 std::move(payload.note)};
}

Result<LoadedCodec> RecordSerde::registered_codec(const SchemaAddress& address, const std::string& message,
                                                  Reload reload) {
  return codecs_.get(address.path + " " + message, reload, [&]() -> Result<LoadedCodec> {
    TRY_ASSIGN(SchemaSource source, registry_.schema(address));
    if (!message.empty() && source.type != SchemaType::kProtobuf)
      return invalid_request(fmt::format("{} is not Protobuf, so it has no messages", address.name));
    source.message = message;
    return load_codec(source, address.name);
  });
}

Result<LoadedCodec> RecordSerde::local_codec(const std::string& message, Reload reload) {
  return codecs_.get("local " + message, reload, [&]() -> Result<LoadedCodec> {
    TRY_ASSIGN(SchemaSource source, protos_.source_of(message));
    source.other_message = [this](const std::string& name) {
      return protos_.has_message(name) ? local_codec(name, Reload::kIfStale).value_or(LoadedCodec()).codec
                                       : nullptr;
    };
    return load_codec(source, source.message);
  });
}

Result<LoadedCodec> RecordSerde::chosen_codec(const SchemaChoice& resolved, Reload reload) {
  if (!resolved.id) return local_codec(resolved.message, reload);
  return registered_codec(SchemaAddress::of_id(*resolved.id), resolved.message, reload);
}

Result<std::shared_ptr<Serde>> open_serde(Settings settings, Connect connect, LocalProtos protos) {
  if (settings.tls) TRY(connect(settings));
  return std::make_shared<RecordSerde>(std::move(settings), std::move(protos), std::move(connect),
                                       steady_now);
}

}  // namespace moldau::registry
