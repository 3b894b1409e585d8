// KeptAny: a request or response of any API, for the ports that have one method for all requests.
#pragma once
#include <utility>

#include "ports/request_context.h"
#include "protocol/any_message.h"

namespace moldau::ports {

using KeptAny = Kept<protocol::AnyMessage>;

template <protocol::Message T>
KeptAny to_any(Kept<T> kept) {
  KeptAny any{protocol::AnyMessage(T::kInfo), std::move(kept.frame), std::move(kept.arena)};
  any.message.as<T>() = std::move(kept.message);
  return any;
}

template <protocol::Message T>
Kept<T> from_any(KeptAny any) {
  return {std::move(any.message.as<T>()), std::move(any.frame), std::move(any.arena)};
}

template <protocol::Message Response>
Answer<protocol::AnyMessage> accept_any(Answer<Response> answer) {
  return [answer = std::move(answer)](Result<KeptAny> response) mutable {
    if (!response) return answer(std::unexpected(std::move(response).error()));
    answer(from_any<Response>(std::move(*response)));
  };
}

}  // namespace moldau::ports
