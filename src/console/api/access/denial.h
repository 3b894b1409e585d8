// Words the refusals of requests that need a right on the cluster.
#pragma once
#include <string>

#include "base/result.h"

namespace moldau::console {

// `action` completes "You may not ...".
template <class T>
Result<T> with_worded_denial(Result<T> result, std::string_view action, std::string_view right) {
  if (result) return result;
  Error& error = result.error();
  if (error.code == ErrorCode::kClusterAuthorizationFailed)
    error.message =
        "You may not " + std::string(action) + ". That needs " + std::string(right) + " on the cluster.";
  if (error.code == ErrorCode::kSecurityDisabled)
    error.message =
        "This cluster has no authorizer, so every client may do everything. To use ACLs, set "
        "authorizer.class.name on all nodes.";
  return result;
}

}  // namespace moldau::console
