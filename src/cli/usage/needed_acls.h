// Names the ACL that a denied command lacks. A broker's denial has only the type of the resource, as in Kafka.
#pragma once
#include <string_view>

#include "base/result.h"

namespace moldau::cli {

// The operations that `command`, as in "moldau topic create", needs on the type of resource that `denial` stands for. Empty
// if `denial` is another error, or the command is not known to need any.
std::string_view needed_operations(std::string_view command, ErrorCode denial);

// Appends the operations and the type of resource to a denial's message. Other errors stay as they are.
Error with_needed_acl(Error error, std::string_view operations);

}  // namespace moldau::cli
