#include "registry/records/record_serde.h"

#include <fmt/format.h>

#include "registry/compile.h"
#include "registry/records/internal_records.h"
#include "registry/records/wire_format.h"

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
  auto json = loaded.codec->decode(payload);
  if (!json) return invalid_request(fmt::format("it does not match {}: {}", name, json.error().message));
  return Decoded{std::move(json->data), format_name(loaded.type), id, std::move(json->message),
                 std::move(json->note)};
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
  if (!bytes) return std::nullopt;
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
  if (options.check_subjects) {
    const auto load = [&] { return registry_.subjects_of(frame->address); };
    TRY_ASSIGN(const Subjects subjects, subjects_.get(frame->address.path, reload, load));
    TRY(options.check_subjects(subjects.names));
  }
  TRY_ASSIGN(const LoadedCodec loaded, registered_codec(frame->address, {}, reload));
  return decode_payload(loaded, as_bytes(frame->payload), frame->address.name, frame->address.id);
}

Result<SchemaChoice> RecordSerde::resolve(const SchemaChoice& choice) {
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

Result<std::shared_ptr<Serde>> open_serde(Settings settings, LocalProtos protos) {
  if (settings.tls) TRY(open_connection(settings));
  const auto now = [] { return Instant() + std::chrono::steady_clock::now().time_since_epoch(); };
  return std::make_shared<RecordSerde>(std::move(settings), std::move(protos), open_connection, now);
}

}  // namespace moldau::registry
