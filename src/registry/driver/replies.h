// The replies that the registry's drivers make themselves.
#pragma once
#include "ports/registry.h"
#include "registry/api/refusal.h"

namespace moldau::registry {

inline ports::RegistryReply reply_of(const Refusal& refusal) {
  return {refusal.status(), refusal.body()};
}

// A second `DELETE .../versions/latest` would delete another version. Each other request has the same effect when it is repeated.
inline bool is_repeatable(const ports::RegistryCall& call) {
  return call.method != "DELETE";
}

inline ports::RegistryReply unknown_outcome() {
  return reply_of({Code::kTimedOut,
                   "The registry's leader did not confirm the deletion. Check whether it has taken place."});
}

}  // namespace moldau::registry
