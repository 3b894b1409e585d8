#include "registry/api/routes.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "base/planted_bug.h"
#include "formats/codec/json_text.h"
#include "http/server/router.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxLookupBytes = 64 << 10;  // a larger schema takes too long to escape on a lane
constexpr std::string_view kIdPath = "/schemas/ids/";

struct ApiRoute {
  std::string_view method;
  std::string_view path;
  Handled (*handle)(ApiCall&);
  std::string_view action = "ReadSchema";
  bool writes = false;
  bool is_bare = false;  // the body is only the schema's text
};

Handled describe_registry(ApiCall& /*call*/) {
  return json::Object();
}
Handled list_types(ApiCall& /*call*/) {
  return json::Array{"JSON", "AVRO", "PROTOBUF"};
}
Handled list_contexts(ApiCall& /*call*/) {
  return json::Array{"."};
}

constexpr ApiRoute kApiRoutes[] = {
    {"GET", "/schemas/ids/{number}", get_schema},
    {"GET", "/schemas/ids/{number}/schema", get_schema, "ReadSchema", false, true},
    {"GET", "/schemas/ids/{number}/subjects", list_subjects_of_id},
    {"GET", "/schemas/ids/{number}/versions", list_versions_of_id},
    {"GET", "/schemas/types", list_types},
    {"GET", "/schemas", list_schemas},
    {"GET", "/subjects", list_subjects},
    {"POST", "/subjects/{subject}", look_up_schema},
    {"DELETE", "/subjects/{subject}", delete_subject, "DeleteSubject", true},
    {"GET", "/subjects/{subject}/metadata", get_version_by_metadata},
    {"GET", "/subjects/{subject}/versions", list_versions},
    {"POST", "/subjects/{subject}/versions", register_schema, "RegisterSchema", true},
    {"GET", "/subjects/{subject}/versions/{number}", get_version},
    {"DELETE", "/subjects/{subject}/versions/{number}", delete_version, "DeleteSchemaVersion", true},
    {"GET", "/subjects/{subject}/versions/{number}/schema", get_version, "ReadSchema", false, true},
    {"GET", "/subjects/{subject}/versions/{number}/referencedby", list_referrers},
    {"POST", "/compatibility/subjects/{subject}/versions", test_compatibility},
    {"POST", "/compatibility/subjects/{subject}/versions/{number}", test_compatibility},
    {"GET", "/config", get_config},
    {"PUT", "/config", put_config, "AlterSchemaConfig", true},
    {"DELETE", "/config", delete_config, "AlterSchemaConfig", true},
    {"GET", "/config/{subject}", get_config},
    {"PUT", "/config/{subject}", put_config, "AlterSchemaConfig", true},
    {"DELETE", "/config/{subject}", delete_config, "AlterSchemaConfig", true},
    {"GET", "/mode", get_mode},
    {"PUT", "/mode", put_mode, "AlterSchemaMode", true},
    {"DELETE", "/mode", delete_mode, "AlterSchemaMode", true},
    {"GET", "/mode/{subject}", get_mode},
    {"PUT", "/mode/{subject}", put_mode, "AlterSchemaMode", true},
    {"DELETE", "/mode/{subject}", delete_mode, "AlterSchemaMode", true},
    {"GET", "/contexts", list_contexts},
    {"PUT", "/moldau/next-id", resume_registry, "SetNextSchemaId", true},
    {"GET", "/", describe_registry},
};
constexpr http::Router<ApiRoute> kApiRouter{"", kApiRoutes};

std::string_view path_of(const ApiRequest& request) {
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  return path.size() > 1 && path.ends_with('/') ? path.substr(0, path.size() - 1) : path;
}

Refusable<http::Parameters> decode_parameters(std::string_view pattern, std::string_view path,
                                              std::string_view query) {
  auto parameters = http::read_parameters(pattern, path, query);
  if (!parameters) return refuse(Code::kBadRequest, parameters.error().message);
  return *std::move(parameters);
}

Refusable<void> read_request(const ApiRoute& route, const ApiRequest& request, ApiCall& call) {
  TRY_ASSIGN(http::Parameters of_path, decode_parameters(route.path, path_of(request), ""));
  call.number = of_path["number"];
  if (of_path.contains("subject")) {
    TRY_ASSIGN(call.subject, read_subject(of_path["subject"]));
  }
  // The lookup by metadata repeats `key` and `value`.
  if (const size_t mark = request.target.find('?'); mark != std::string_view::npos)
    for (const std::string& pair :
         std::vector<std::string>(absl::StrSplit(std::string(request.target.substr(mark + 1)), '&'))) {
      TRY_ASSIGN(const http::Parameters one, decode_parameters("", "", pair));
      call.query.insert(one.begin(), one.end());
    }
  if (request.method != "POST" && request.method != "PUT") return {};
  if (request.body.empty()) return refuse(Code::kUnprocessable, "The request has no body.");
  auto document = read_json(request.body);
  if (!document) return refuse(Code::kBadRequest, document.error().message);
  if (!document->value.is_object()) return refuse(Code::kBadRequest, "The body must be a JSON object.");
  call.body = std::move(document->value);
  return {};
}

Handled run_route(const ApiRoute& route, const ApiRequest& request, ApiCall& call) {
  if (call.store.has_contexts()) return refuse(Code::kStoreError, problem_of(call.store));
  TRY(read_request(route, request, call));
  // The handlers of deletions and settings check other rights.
  if (!call.subject.empty() && (!route.writes || route.method == "POST"))
    TRY(call.require_read(call.subject));
  TRY_ASSIGN(json::Value response, route.handle(call));
  const bool resumes = route.handle == resume_registry;
  if (call.records.empty() && !resumes) return response;
  if (!call.store.suspension().empty() && !resumes) return refuse(Code::kStoreError, problem_of(call.store));
  if (!is_planted(PlantedBug::kForgetsErasedSchemaId))
    call.records.push_back(highest_id_record(std::max(call.store.highest_id(), call.highest_id), ""));
  return response;
}

}  // namespace

Work work_of(const Store& store, const ApiRequest& request) {
  const std::string_view path = path_of(request);
  if (int32_t id = 0; request.method == "GET" && path.starts_with(kIdPath) &&
                      absl::SimpleAtoi(std::string(path.substr(kIdPath.size())), &id)) {
    const Version* found = store.first_with_id(id);
    const bool is_quick = !found || (found->schema->type != SchemaType::kProtobuf &&
                                     found->schema->text.size() <= kMaxLookupBytes);
    return is_quick ? Work::kLookup : Work::kRead;
  }
  const ApiRoute* route = kApiRouter.find(request.method, path);
  if (!route) return Work::kLookup;
  return route->writes ? Work::kWrite : Work::kRead;
}

Outcome serve_api(const Store& store, const Permissions& permissions, const ApiRequest& request) {
  const ApiRoute* route = kApiRouter.find(request.method, path_of(request));
  if (!route) {
    const Refusal refusal = kApiRouter.allowed_methods(path_of(request)).empty()
                                ? Refusal{Code::kNoRoute, "HTTP 404 Not Found"}
                                : Refusal{Code::kWrongMethod, "HTTP 405 Method Not Allowed"};
    return {refusal.status(), refusal.body()};
  }
  ApiCall call{store, permissions};
  const Handled handled = run_route(*route, request, call);
  if (!handled) return {handled.error().status(), handled.error().body(), {}, route->action, call.subject};
  std::string body = route->is_bare
                         ? std::string(json::as_string(json::find(&*handled, "schema")).value_or(""))
                         : json::serialize(*handled);
  return {200, std::move(body), std::move(call.records), route->action, call.subject};
}

std::string problem_of(const Store& store) {
  if (store.has_contexts())
    return "The schema registry is off, because _schemas has schemas in contexts, which it does not support. "
           "To hand the "
           "topic back, remove moldau.schema.registry.listener from all brokers, and run `moldau features "
           "disable "
           "--feature moldau.registry.version`.";
  if (store.suspension().empty()) return {};
  return fmt::format(
      "The schema registry refuses changes, because _schemas may lack ids that records use: {}. Its highest "
      "id is {}. "
      "Choose an id above all that were ever given out, and run `moldau schema resume --next-id ID`.",
      store.suspension(), store.highest_id());
}

}  // namespace moldau::registry
