// copy_views: makes a message independent of the memory that its strings, bytes and records point to.
#pragma once
#include "base/bytes.h"
#include "protocol/message.h"

namespace moldau::protocol {

// Copies the target of every view into one new block and points the views there. The block must outlive the message.
Buffer copy_views(const StructInfo& structure, void* message);

}  // namespace moldau::protocol
