// Kept: a protocol message together with the bytes that its views point to, so that it can move to any lane.
#pragma once
#include "base/arena.h"
#include "base/bytes.h"

namespace moldau::ports {

template <class Message>
struct Kept {
  Message message;
  Buffer frame;  // that it was decoded from
  Arena arena;   // for what was built
};

}  // namespace moldau::ports
