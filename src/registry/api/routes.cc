#include "registry/api/routes.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/planted_bug.h"
#include "base/quote.h"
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
  std::string_view parameters = {};  // with spaces between them
  Work work = Work::kRead;
  std::string_view action = "ReadSchema";

  bool is_bare() const { return path.ends_with("/schema"); }  // the body is only the schema's text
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

constexpr Work kCheck = Work::kCheck, kWrite = Work::kWrite;
constexpr ApiRoute kApiRoutes[] = {
    {"GET", "/schemas/ids/{number}", get_schema, "subject format fetchMaxId deleted"},
    {"GET", "/schemas/ids/{number}/schema", get_schema, "subject format deleted"},
    {"GET", "/schemas/ids/{number}/subjects", list_subjects_of_id, "subject deleted offset limit"},
    {"GET", "/schemas/ids/{number}/versions", list_versions_of_id, "subject deleted offset limit"},
    {"GET", "/schemas/guids/{number}", get_schema_by_guid, "format"},
    {"GET", "/schemas/guids/{number}/ids", list_ids_of_guid},
    {"GET", "/schemas/types", list_types},
    {"GET", "/schemas", list_schemas, "subjectPrefix deleted latestOnly offset limit format", kCheck},
    {"GET", "/subjects", list_subjects, "subjectPrefix deleted deletedOnly offset limit complete"},
    {"POST", "/subjects/{subject}", look_up_schema, "normalize deleted format"},
    {"DELETE", "/subjects/{subject}", delete_subject, "permanent", kWrite, "DeleteSubject"},
    {"GET", "/subjects/{subject}/metadata", get_version_by_metadata, "key value deleted format"},
    {"GET", "/subjects/{subject}/versions", list_versions, "deleted deletedOnly offset limit"},
    {"POST", "/subjects/{subject}/versions", register_schema, "normalize format onlyKnown", kWrite,
     "RegisterSchema"},
    {"GET", "/subjects/{subject}/versions/{number}", get_version, "deleted format"},
    {"DELETE", "/subjects/{subject}/versions/{number}", delete_version, "permanent", kWrite,
     "DeleteSchemaVersion"},
    {"GET", "/subjects/{subject}/versions/{number}/schema", get_version, "deleted format"},
    {"GET", "/subjects/{subject}/versions/{number}/referencedby", list_referrers, "deleted offset limit"},
    {"POST", "/compatibility/subjects/{subject}/versions", test_compatibility, "verbose normalize", kCheck},
    {"POST", "/compatibility/subjects/{subject}/versions/{number}", test_compatibility, "verbose normalize",
     kCheck},
    {"GET", "/config", get_config, "defaultToGlobal"},
    {"PUT", "/config", put_config, "", kWrite, "AlterSchemaConfig"},
    {"DELETE", "/config", delete_config, "", kWrite, "AlterSchemaConfig"},
    {"GET", "/config/{subject}", get_config, "defaultToGlobal"},
    {"PUT", "/config/{subject}", put_config, "", kWrite, "AlterSchemaConfig"},
    {"DELETE", "/config/{subject}", delete_config, "", kWrite, "AlterSchemaConfig"},
    {"GET", "/mode", get_mode, "defaultToGlobal"},
    {"PUT", "/mode", put_mode, "force", kWrite, "AlterSchemaMode"},
    {"DELETE", "/mode", delete_mode, "", kWrite, "AlterSchemaMode"},
    {"GET", "/mode/{subject}", get_mode, "defaultToGlobal"},
    {"PUT", "/mode/{subject}", put_mode, "force", kWrite, "AlterSchemaMode"},
    {"DELETE", "/mode/{subject}", delete_mode, "", kWrite, "AlterSchemaMode"},
    {"GET", "/contexts", list_contexts},
    {"PUT", "/moldau/next-id", resume_registry, "", kWrite, "SetNextSchemaId"},
    {"GET", "/moldau/export", export_page, "subject version", kCheck},
    {"GET", "/moldau/validation/{number}", describe_for_validation},
    {"GET", kTakeoverPath, check_takeover},
    {"GET", "/", describe_registry},
};
constexpr http::Router<ApiRoute> kApiRouter{"", kApiRoutes};

std::string_view path_of(const ApiRequest& request) {
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  return path.size() > 1 && path.ends_with('/') ? path.substr(0, path.size() - 1) : path;
}

std::string_view query_of(const ApiRequest& request) {
  const size_t mark = request.target.find('?');
  return mark == std::string_view::npos ? "" : request.target.substr(mark + 1);
}

Refusable<http::Parameters> decode_parameters(std::string_view pattern, std::string_view path,
                                              std::string_view query) {
  auto parameters = http::read_parameters(pattern, path, query);
  if (!parameters) return refuse(Code::kBadRequest, parameters.error().message);
  return *std::move(parameters);
}

// Clients send the parameters that they do not need too, with values that ask for nothing.
Refusable<void> check_parameters(const ApiRoute& route, const ApiCall& call) {
  for (const auto& [name, value] : call.query) {
    const bool is_unused = value.empty() || absl::EqualsIgnoreCase(value, "false") ||
                           (name == "offset" && value == "0") || (name == "limit" && value == "-1");
    if (!is_unused && !fmt::format(" {} ", route.parameters).contains(fmt::format(" {} ", name)))
      return refuse(Code::kUnprocessable,
                    fmt::format("This registry does not support the parameter {} here.", quote(name)));
  }
  return {};
}

Refusable<void> read_request(const ApiRoute& route, const ApiRequest& request, ApiCall& call) {
  TRY_ASSIGN(http::Parameters of_path, decode_parameters(route.path, path_of(request), ""));
  call.number = of_path["number"];
  if (of_path.contains("subject")) {
    TRY_ASSIGN(call.subject, read_subject(of_path["subject"]));
  }
  // The lookup by metadata repeats `key` and `value`.
  for (const std::string& pair :
       std::vector<std::string>(absl::StrSplit(std::string(query_of(request)), '&', absl::SkipEmpty()))) {
    TRY_ASSIGN(const http::Parameters one, decode_parameters("", "", pair));
    call.query.insert(one.begin(), one.end());
  }
  TRY(check_parameters(route, call));
  if (request.method != "POST" && request.method != "PUT") return {};
  if (request.body.empty()) return refuse(Code::kUnprocessable, "The request has no body.");
  auto document = read_json(request.body, json::kMaxDepth, {.last_counts = true});
  if (!document) return refuse(Code::kBadRequest, document.error().message);
  if (!document->value.is_object()) return refuse(Code::kBadRequest, "The body must be a JSON object.");
  call.body = std::move(document->value);
  return {};
}

// Without the right to read the subject, a caller learns only of a version that one of its schemas refers to.
Handled handle_if_readable(const ApiRoute& route, ApiCall& call) {
  const Refusable<void> allowed = call.require_read(call.subject);
  if (allowed) return route.handle(call);
  const bool finds_version =
      route.handle == get_version || route.handle == look_up_schema || route.handle == register_schema;
  const Versions versions = call.store.versions_of(call.subject, Deleted::kIncluded);
  if (finds_version &&
      std::ranges::any_of(versions, [&](const Version* each) { return call.may_read(*each); })) {
    Handled response = route.handle(call);
    const auto number = json::as_integer<int32_t>(json::find(response ? &*response : nullptr, "version"));
    const Version* found = call.store.version(call.subject, number.value_or(0), Deleted::kIncluded);
    if (found && call.may_read(*found)) return response;
  }
  return std::unexpected(allowed.error());
}

Handled run_route(const ApiRoute& route, const ApiRequest& request, ApiCall& call) {
  if (call.store.has_contexts() && route.handle != check_takeover)
    return refuse(Code::kStoreError, problem_of(call.store));
  TRY(read_request(route, request, call));
  // The handlers of deletions and settings check other rights.
  const bool reads_subject = !call.subject.empty() && (route.work != Work::kWrite || route.method == "POST");
  TRY_ASSIGN(json::Value response, reads_subject ? handle_if_readable(route, call) : route.handle(call));
  const bool resumes = route.handle == resume_registry;
  if (call.records.empty() && !resumes) return response;
  if (!call.store.suspension().empty() && !resumes) return refuse(Code::kStoreError, problem_of(call.store));
  if (!is_planted(PlantedBug::kForgetsErasedSchemaId))
    call.records.push_back(summary_record(
        {std::max(call.store.highest_id(), call.highest_id), "", call.store.lacks_default_level()}));
  return response;
}

}  // namespace

Work work_of(const ApiRequest& request) {
  const ApiRoute* route = kApiRouter.find(request.method, path_of(request));
  const bool only_finds = route && route->handle == register_schema &&
                          query_of(request).starts_with(fmt::format("{}=true&", kOnlyKnown));
  return route && !only_finds ? route->work : Work::kRead;
}

bool is_lookup(const Store& store, const ApiRequest& request) {
  const std::string_view path = path_of(request);
  int32_t id = 0;
  if (request.method != "GET" || !path.starts_with(kIdPath) ||
      !absl::SimpleAtoi(std::string(path.substr(kIdPath.size())), &id))
    return false;
  const Version* found = store.first_with_id(id);
  if (!found) return true;
  const Schema& schema = *found->schema;
  const bool may_be_resolved = !schema.references.empty() && !query_of(request).empty();
  return schema.type != SchemaType::kProtobuf && schema.text.size() <= kMaxLookupBytes && !may_be_resolved;
}

std::string target_if_known(const ApiRequest& request) {
  const ApiRoute* route = kApiRouter.find(request.method, path_of(request));
  if (!route || route->handle != register_schema) return {};
  return fmt::format("{}?{}=true&{}", path_of(request), kOnlyKnown, query_of(request));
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
  std::string body = route->is_bare()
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
  if (store.suspension().empty()) return std::string(store.lacks_default_level() ? kLacksDefaultLevel : "");
  return fmt::format(
      "The schema registry refuses changes, because _schemas may lack ids that records use: {}. Its highest "
      "id is {}. "
      "Choose an id above all that were ever given out, and run `moldau schema resume --next-id ID`.",
      store.suspension(), store.highest_id());
}

}  // namespace moldau::registry
