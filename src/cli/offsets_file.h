// A group's offsets in the CSV format of kafka-consumer-groups: TOPIC,PARTITION,OFFSET, or with the group's id before them.
#pragma once
#include <map>
#include <string>

#include "cli/client_names.h"
#include "client/groups.h"

namespace moldau::cli {

// Leaves out the lines of other groups. INVALID_REQUEST names the line.
Result<std::map<TopicPartitionName, int64_t>> parse_offsets_file(std::string_view bytes,
                                                                 std::string_view group);

}  // namespace moldau::cli
