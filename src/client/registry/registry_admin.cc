#include "client/registry/registry_admin.h"

#include <fmt/format.h>

#include <algorithm>

#include "formats/codec/json_text.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxRegistryMessage = 4096;

std::string text_member(const json::Value& object, std::string_view name, std::string_view otherwise = "") {
  return std::string(json::as_string(json::find(&object, name)).value_or(otherwise));
}

int32_t number_member(const json::Value& object, std::string_view name) {
  return json::as_integer<int32_t>(json::find(&object, name)).value_or(0);
}

ErrorCode code_of_status(int status) {
  if (status == 404) return ErrorCode::kResourceNotFound;
  if (status == 403) return ErrorCode::kTopicAuthorizationFailed;
  if (status == 501) return ErrorCode::kUnsupportedVersion;
  return status >= 500 ? ErrorCode::kBrokerNotAvailable : ErrorCode::kInvalidConfig;
}

}  // namespace

ListedVersion ListedVersion::read(const json::Value& described) {
  ListedVersion listed{text_member(described, "subject"), number_member(described, "version"),
                       number_member(described, "id"), text_member(described, "schemaType", "AVRO"),
                       text_member(described, "schema")};
  listed.is_deleted = is_true(json::find(&described, "deleted"));
  if (listed.type != type_name(SchemaType::kProtobuf)) listed.text = indented_json(listed.text);
  for (const json::Value& reference : json::elements(json::find(&described, "references")))
    listed.references.push_back({text_member(reference, "name"), text_member(reference, "subject"),
                                 number_member(reference, "version")});
  return listed;
}

Result<RegistryAdmin> RegistryAdmin::open(Settings settings, const Connect& connect, Duration timeout) {
  TRY_ASSIGN(Connection connection, connect(settings));
  return RegistryAdmin(std::move(settings), std::move(connection), timeout);
}

Result<json::Value> RegistryAdmin::call(std::string_view method, const std::string& path,
                                        const json::Value& body) {
  http::ClientResult response;
  // Only a request that was never sent goes to the next URL, because a deletion must not run twice.
  for (size_t tried = 1;; ++tried, url_ = (url_ + 1) % settings_.urls.size()) {
    http::ClientRequest request = registry_request(settings_, settings_.urls[url_], path);
    request.method = method;
    request.timeout = timeout_;
    if (!body.is_null()) {
      request.headers.push_back({"Content-Type", "application/vnd.schemaregistry.v1+json"});
      request.body = json::serialize(body);
    }
    response = connection_(std::move(request));
    if (response || response.error().kind != http::ClientError::Kind::kConnect ||
        tried == settings_.urls.size())
      break;
  }
  const std::string name = settings_.name_of(settings_.urls[url_]);
  // The text of a refused login could repeat the password.
  if (!response || response->status == 401 || response->status / 100 == 3)
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("{} {}", name, describe_outage(settings_, response)));
  auto parsed = json::parse(response->body, kMaxSchemaDepth);
  if (parsed && response->status == 200) return parsed;
  const std::string message = parsed ? text_member(*parsed, "message").substr(0, kMaxRegistryMessage) : "";
  if (!message.empty()) return fail(code_of_status(response->status), message);
  return fail(
      ErrorCode::kBrokerNotAvailable,
      fmt::format("{} has responded with HTTP {}, and not as a registry does", name, response->status));
}

Result<json::Value> RegistryAdmin::find(std::string_view method, const std::string& path,
                                        const json::Value& body) {
  auto found = call(method, path, body);
  if (!found && found.error().code == ErrorCode::kResourceNotFound) return json::Value();
  return found;
}

Result<std::vector<int32_t>> RegistryAdmin::versions(std::string_view subject, bool with_deleted) {
  TRY_ASSIGN(const std::string segment, escaped_subject(subject));
  TRY_ASSIGN(const json::Value listed,
             find("GET", fmt::format("/subjects/{}/versions?deleted={}", segment, with_deleted)));
  std::vector<int32_t> numbers;
  for (const json::Value& number : json::elements(&listed))
    numbers.push_back(json::as_integer<int32_t>(&number).value_or(0));
  std::ranges::sort(numbers);
  return numbers;
}

Result<ListedVersion> RegistryAdmin::version(std::string_view subject, std::optional<int32_t> number) {
  TRY_ASSIGN(const SchemaAddress address, SchemaAddress::of_subject(subject, number));
  TRY_ASSIGN(const json::Value described,
             call("GET", fmt::format("{}?deleted={}", address.path, number.has_value())));
  return ListedVersion::read(described);
}

Result<std::string> RegistryAdmin::level(std::string_view subject) {
  TRY_ASSIGN(const std::string segment, escaped_subject(subject));
  TRY_ASSIGN(json::Value config, find("GET", "/config/" + segment));
  if (text_member(config, "compatibilityLevel").empty()) {
    TRY_ASSIGN(config, call("GET", "/config"));
  }
  return text_member(config, "compatibilityLevel", "BACKWARD");
}

Result<SchemaSource> RegistryAdmin::source(std::string_view subject, int32_t version) const {
  TRY_ASSIGN(const SchemaAddress address, SchemaAddress::of_subject(subject, version));
  Settings settings = settings_;
  if (settings.is_built_in_on)
    settings.is_built_in_on = [] { return true; };  // it has just listed the version
  return RegistryClient(
             std::move(settings), [this](const Settings& /*settings*/) { return connection_; }, steady_now)
      .schema(address);
}

}  // namespace moldau::registry
