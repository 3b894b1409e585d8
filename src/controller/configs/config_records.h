// Writes one entry of a configuration, without validating it.
#pragma once
#include "metadata/cluster_image.h"
#include "metadata/record_buffer.h"
#include "protocol/metadata/config_record.h"

namespace moldau {

// Without a value, the record deletes the key.
inline void add_config_record(RecordBuffer& records, ConfigResourceView resource, std::string_view key,
                              std::optional<std::string_view> value) {
  records.add(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(resource.type),
                                     .resource_name = resource.name,
                                     .name = key,
                                     .value = value},
              0);
}

}  // namespace moldau
