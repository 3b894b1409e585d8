#include "client/registry/records/internal_records.h"

#include <fmt/format.h>

#include "metadata/topic_names.h"
#include "protocol/any_message.h"
#include "protocol/frame.h"
#include "protocol/json.h"

namespace moldau::registry {
namespace {

using protocol::MessageInfo, protocol::MessageKind;

// Each topic numbers its record types from 0.
std::string_view topic_of_record_type(const MessageInfo& info) {
  const std::string_view name = info.name;
  if (info.kind == MessageKind::kRemoteLogRecord) return kRemoteLogMetadataTopic;
  if (name.starts_with("TransactionLog")) return kTransactionStateTopic;
  if (name.starts_with("ShareSnapshot") || name.starts_with("ShareUpdate")) return kShareGroupStateTopic;
  return kConsumerOffsetsTopic;
}

Decoding decode_internal_message(const MessageInfo& info, Bytes bytes) {
  protocol::AnyMessage message(info);
  protocol::Decoder in(bytes);
  TRY_ASSIGN(const int16_t version, protocol::decode_framed(info, in, message.get()));
  return Decoded{fmt::format(R"({{"type":"{}","version":{},"data":{}}})", info.name, version,
                             protocol::to_json(info, message.get(), version)),
                 "internal"};
}

Decoding decode_internal_type(std::string_view topic, MessageKind kind, int16_t type, Bytes bytes) {
  for (const MessageInfo* info : protocol::all_messages())
    if (info->kind == kind && info->key == type && topic_of_record_type(*info) == topic)
      return decode_internal_message(*info, bytes);
  return invalid_request(fmt::format("{} has no record type {}", topic, type));
}

}  // namespace

bool has_internal_records(std::string_view topic) {
  return is_internal_topic(topic) || topic == kRemoteLogMetadataTopic;
}

Decoding decode_internal_record(std::string_view topic, const RecordView& record, Part part) {
  if (topic == kRemoteLogMetadataTopic) {
    if (part == Part::kKey) return std::nullopt;
    protocol::Decoder value(*record.value);
    TRY_ASSIGN(const protocol::RecordFrame frame, protocol::decode_record_frame(value));
    return decode_internal_type(topic, MessageKind::kRemoteLogRecord, frame.type, *record.value);
  }
  if (!record.key || record.key->size() < sizeof(int16_t))
    return invalid_request("the key has no record type");
  const int16_t type = Reader(*record.key).i16();
  return part == Part::kKey
             ? decode_internal_type(topic, MessageKind::kCoordinatorKey, type, *record.key)
             : decode_internal_type(topic, MessageKind::kCoordinatorValue, type, *record.value);
}

}  // namespace moldau::registry
