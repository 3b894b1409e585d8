#include "admin/responses.h"

#include "base/json/json.h"

namespace moldau::admin {

http::Response json_response(int status, std::string text) {
  return {status, "application/json", std::move(text)};
}

http::Response error_response(int status, std::string_view message) {
  return json_response(status, json::serialize(json::Object{{"error", message}}) + "\n");
}

http::Response failed_check(std::string_view check, std::string_view reason) {
  return json_response(503, json::serialize(json::Object{{check, false}, {"reason", reason}}) + "\n");
}

}  // namespace moldau::admin
