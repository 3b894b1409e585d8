// The handlers that show the built-in schema registry.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

Result<json::Object> list_subjects(const Call& call);
Result<json::Object> get_subject(const Call& call);
Result<json::Object> get_subject_version(const Call& call);

}  // namespace moldau::console
