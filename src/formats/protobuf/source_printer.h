// Prints a descriptor as source code. Unlike libprotobuf's printer, it keeps custom options and the position of each message.
#pragma once
#include <string>

#include "formats/protobuf/custom_options.h"

namespace moldau::registry::proto {

// `map<>` gives its entry no position. So an entry in front of a nested message is written out, as Confluent's Java library does.
std::string print_source(const pb::FileDescriptorProto& file, CustomOptions& custom);

}  // namespace moldau::registry::proto
