// The registry's HTTP API as a function: from a store and a request to the response, and the records that must be committed first.
// It performs no I/O, and any thread may call it.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "registry/access/permissions.h"
#include "registry/store/store.h"

namespace moldau::registry {

struct ApiRequest {
  std::string_view method;
  std::string_view target;  // the path and the query
  std::string_view body;
};

enum class Work {
  kRead,   // may parse a schema
  kCheck,  // may compare schemas, or list all of them
  kWrite,  // may return records. The store must not change until they are appended
};
Work work_of(const ApiRequest& request);
// It takes microseconds, so a lane may serve it.
bool is_lookup(const Store& store, const ApiRequest& request);
// For a registration: the target of a read that succeeds in its place if the subject has the schema. Otherwise empty.
std::string target_if_known(const ApiRequest& request);

inline constexpr std::string_view kTakeoverPath =
    "/moldau/takeover";  // HTTP 409: the topic cannot be taken over
inline constexpr std::string_view kValidationPath = "/moldau/validation/";  // an id or a GUID follows

struct Outcome {
  int status = 200;
  std::string body;
  std::vector<CoordinatorRecord> records = {};  // one batch, which ends with the highest id
  std::string_view action = {};                 // for the audit log, as in RegisterSchema
  std::string subject = {};                     // likewise; empty: the whole registry

  bool is_denial() const { return status == 403; }
};
Outcome serve_api(const Store& store, const Permissions& permissions, const ApiRequest& request);

// Why the registry refuses some or all requests until an operator acts, and what to do. Empty if it does not.
std::string problem_of(const Store& store);

}  // namespace moldau::registry
