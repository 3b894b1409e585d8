// self_contained: how a port's implementation turns a planned response into a Kept.
#pragma once
#include <utility>

#include "ports/kept.h"
#include "protocol/copy_views.h"

namespace moldau::ports {

// The result owns a copy of everything that `message` points to. A planner may therefore return views into the request, an
// arena or an image; call this before any of them changes or is destroyed.
template <protocol::Message Message>
Kept<Message> self_contained(Message message) {
  Kept<Message> kept{std::move(message), {}, {}};
  kept.frame = protocol::copy_views(*Message::kInfo.root, &kept.message);
  return kept;
}

}  // namespace moldau::ports
