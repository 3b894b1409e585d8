// Decodes the records that brokers write to __consumer_offsets, __transaction_state, __share_group_state and
// __remote_log_metadata, as {"type":"OffsetCommitValue","version":4,"data":{...}}.
#pragma once
#include "formats/serde/serde.h"

namespace moldau::registry {

bool has_internal_records(std::string_view topic);
// The part is not null.
Decoding decode_internal_record(std::string_view topic, const RecordView& record, Part part);

}  // namespace moldau::registry
