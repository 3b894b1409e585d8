// Limits on a decoded request as a whole; docs/reference/limits.md gives the reasons. decode() applies them to every request.
#pragma once
#include <cstddef>

#include "base/result.h"
#include "protocol/message.h"

namespace moldau::protocol {

// The entries of all arrays, nested arrays included.
inline constexpr size_t kMaxRequestEntries = 2'000'000;
// Each string's length times the number of entries below its struct, summed. Handlers copy a topic name or a group id into
// the key, record or error message of each partition, so this product is the real size of the request.
inline constexpr size_t kMaxRepeatedStringBytes = size_t{64} << 20;

// `encoded_bytes` is the size of the request's body. Error: INVALID_REQUEST with the limit that it exceeds.
Status check_request_limits(const StructInfo& structure, const void* request, size_t encoded_bytes);

}  // namespace moldau::protocol
