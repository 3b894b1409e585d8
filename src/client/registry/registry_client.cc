#include "client/registry/registry_client.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <chrono>
#include <deque>
#include <set>

#include "base/json/json.h"
#include "base/quote.h"
#include "formats/serde/schema_name.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxResponseBytes = 2 * kMaxSchemaBytes;  // the schema is escaped in it
constexpr size_t kMaxSubjectBytes = 1024;

struct SchemaReference {
  std::string name;
  SchemaAddress address;
};

struct RegisteredSchema {
  std::optional<int32_t> id;
  SchemaType type = SchemaType::kAvro;
  std::string text;
  std::vector<SchemaReference> references;
};

std::string describe_failure(const http::ClientError& error) {
  using enum http::ClientError::Kind;
  switch (error.kind) {
    case kTimeout: return "did not respond in time";
    case kSpeaksTls: return "speaks TLS; use https://";
    case kNotHttp: return "does not respond with HTTP";
    default: return "cannot be reached: " + error.message;
  }
}

// Empty if the status is about the requested schema, and not about the server.
std::string describe_status(int status, bool has_login) {
  if (status == 401) return has_login ? "refuses the login (HTTP 401)" : "needs a login (HTTP 401)";
  if (status / 100 == 3) return fmt::format("redirects (HTTP {}); configure its final URL", status);
  if (status == 429 || status > 501) return fmt::format("is unavailable (HTTP {})", status);
  return {};
}

Status check_response_status(int status, const SchemaAddress& address) {
  if (status == 200) return {};
  if (status == 404) return invalid_request(fmt::format("the schema registry has no {}", address.name));
  return fail(status < 500 ? ErrorCode::kInvalidRequest : ErrorCode::kBrokerNotAvailable,
              fmt::format("the schema registry refuses to return {} (HTTP {})", address.name, status));
}

Result<SchemaType> parse_schema_type(std::string_view name, const SchemaAddress& address) {
  if (name == "AVRO") return SchemaType::kAvro;
  if (name == "PROTOBUF") return SchemaType::kProtobuf;
  if (name == "JSON") return SchemaType::kJson;
  return invalid_request(fmt::format("{} is not of the type AVRO, PROTOBUF or JSON", address.name));
}

Result<SchemaReference> parse_schema_reference(const json::Value& reference, const SchemaAddress& from) {
  const auto name = json::as_string(json::find(&reference, "name"));
  const auto subject = json::as_string(json::find(&reference, "subject"));
  const auto version = json::as_integer<int32_t>(json::find(&reference, "version"));
  if (!name || !subject || !version)
    return invalid_request(fmt::format("a reference of {} lacks its name, subject or version", from.name));
  TRY_ASSIGN(SchemaAddress address, SchemaAddress::of_subject(*subject, version));
  return SchemaReference{std::string(*name), std::move(address)};
}

Result<RegisteredSchema> parse_registered(const http::Response& response, const SchemaAddress& address) {
  const json::Value body = json::parse(response.body).value_or(nullptr);
  const auto text = json::as_string(json::find(&body, "schema"));
  if (!text)
    return invalid_request(fmt::format(
        "the response for {} has no schema; is the URL that of a schema registry?", address.name));
  RegisteredSchema schema{.id = json::as_integer<int32_t>(json::find(&body, "id")),
                          .text = std::string(*text)};
  TRY_ASSIGN(schema.type,
             parse_schema_type(json::as_string(json::find(&body, "schemaType")).value_or("AVRO"), address));
  for (const json::Value& reference : json::elements(json::find(&body, "references"))) {
    TRY_ASSIGN(schema.references.emplace_back(), parse_schema_reference(reference, address));
  }
  return schema;
}

// Visits references breadth first, and each name once. So a cycle ends, and the nearest version of a name counts.
class ReferenceWalk {
 public:
  Status add(RegisteredSchema& schema, const SchemaAddress& root) {
    bytes_ += schema.text.size();
    for (SchemaReference& reference : schema.references) {
      if (!names_.insert(reference.name).second) continue;
      bytes_ += reference.name.size() + reference.address.path.size();
      reference.address.path += "?deleted=true";  // old records outlive a soft deletion
      waiting_.push_back(std::move(reference));
    }
    if (names_.size() > kMaxSchemaReferences)
      return invalid_request(fmt::format("{} has more than {} references", root.name, kMaxSchemaReferences));
    if (bytes_ > kMaxSchemaBytes)
      return invalid_request(
          fmt::format("{} with its references is larger than {} MiB", root.name, kMaxSchemaBytes >> 20));
    return {};
  }

  std::optional<SchemaReference> next() {
    if (waiting_.empty()) return std::nullopt;
    SchemaReference first = std::move(waiting_.front());
    waiting_.pop_front();
    return first;
  }

 private:
  std::deque<SchemaReference> waiting_;
  std::set<std::string> names_;
  size_t bytes_ = 0;
};

}  // namespace

Instant steady_now() {
  return Instant() + std::chrono::steady_clock::now().time_since_epoch();
}

http::ClientRequest registry_request(const Settings& settings, const http::Url& url,
                                     const std::string& path) {
  http::ClientRequest request{
      .to = {url.host, url.port},
      .target = url.path + path,
      .headers = {{"Host", url.authority},
                  {"Accept", "application/vnd.schemaregistry.v1+json, application/json"}}};
  if (!settings.authorization.empty()) request.headers.push_back({"Authorization", settings.authorization});
  return request;
}

std::string describe_outage(const Settings& settings, const http::ClientResult& response) {
  return response ? describe_status(response->status, !settings.authorization.empty())
                  : describe_failure(response.error());
}

SchemaAddress SchemaAddress::of_id(int32_t id) {
  return {fmt::format("/schemas/ids/{}", id), fmt::format("schema {}", id), id};
}

SchemaAddress SchemaAddress::of_guid(Uuid guid) {
  const std::string text = guid_text(guid);
  return {"/schemas/guids/" + text, "schema " + text};
}

Result<std::string> escaped_subject(std::string_view subject) {
  if (subject.size() > kMaxSubjectBytes)
    return invalid_request(fmt::format("a subject has at most {} bytes", kMaxSubjectBytes));
  // A proxy may decode the path and then remove such segments.
  if (subject.empty() || subject == "." || fmt::format("/{}/", subject).contains("/../"))
    return invalid_request(fmt::format("{} is not a valid subject", quote(subject)));
  return absl::StrReplaceAll(http::form_encode(subject), {{"+", "%20"}});
}

Result<SchemaAddress> SchemaAddress::of_subject(std::string_view subject, std::optional<int32_t> version) {
  TRY_ASSIGN(const std::string segment, escaped_subject(subject));
  const std::string path = "/subjects/" + segment;
  if (!version) return SchemaAddress{path + "/versions/latest", "subject " + quote(subject)};
  return SchemaAddress{fmt::format("{}/versions/{}", path, *version),
                       fmt::format("version {} of subject {}", *version, quote(subject))};
}

Result<SchemaSource> RegistryClient::schema(const SchemaAddress& address) {
  TRY_ASSIGN(Call call, begin_call(address));
  ReferenceWalk walk;
  const auto fetch = [&](const SchemaAddress& from) -> Result<RegisteredSchema> {
    TRY_ASSIGN(const http::Response response, get(call, from));
    TRY_ASSIGN(RegisteredSchema fetched, parse_registered(response, from));
    TRY(walk.add(fetched, address));
    return fetched;
  };
  TRY_ASSIGN(RegisteredSchema root, fetch(address));
  SchemaSource source{.type = root.type, .root = {.text = std::move(root.text)}};
  while (auto reference = walk.next()) {
    TRY_ASSIGN(RegisteredSchema fetched, fetch(reference->address));
    source.references.push_back({std::move(reference->name), std::move(fetched.text)});
  }
  return source;
}

Result<int32_t> RegistryClient::id_of(const SchemaAddress& subject) {
  TRY_ASSIGN(Call call, begin_call(subject));
  TRY_ASSIGN(const http::Response response, get(call, subject));
  TRY_ASSIGN(const RegisteredSchema registered, parse_registered(response, subject));
  if (!registered.id) return invalid_request(fmt::format("the response for {} has no id", subject.name));
  return *registered.id;
}

Result<Subjects> RegistryClient::subjects_of(const SchemaAddress& id_or_guid) {
  TRY_ASSIGN(Call call, begin_call(id_or_guid));
  TRY_ASSIGN(const int32_t id, id_or_guid.id ? *id_or_guid.id : id_of_guid(call, id_or_guid));
  SchemaAddress address = SchemaAddress::of_id(id);
  address.path += "/versions?deleted=true";
  TRY_ASSIGN(const http::Response response, get(call, address));
  const json::Value versions = json::parse(response.body).value_or(nullptr);
  Subjects subjects{.bytes = response.body.size()};
  for (const json::Value& version : json::elements(&versions))
    if (const auto name = json::as_string(json::find(&version, "subject")))
      subjects.names.emplace_back(*name);
  return subjects;
}

// A GUID has an id in each schema context. Ours is that of the URL.
Result<int32_t> RegistryClient::id_of_guid(Call& call, const SchemaAddress& guid) {
  TRY_ASSIGN(const http::Response response, get(call, {guid.path + "/ids", guid.name}));
  const std::string_view path = settings_.urls[call.url].path;
  const std::string_view context = path.contains("/contexts/") ? path.substr(path.rfind('/') + 1) : ".";
  const json::Value entries = json::parse(response.body).value_or(nullptr);
  for (const json::Value& entry : json::elements(&entries))
    if (const auto id = json::as_integer<int32_t>(json::find(&entry, "id"));
        id && json::as_string(json::find(&entry, "context")) == context)
      return *id;
  return invalid_request(fmt::format("{} belongs to another schema context", guid.name));
}

Result<RegistryClient::Call> RegistryClient::begin_call(const SchemaAddress& address) {
  if (!is_configured())
    return invalid_request(
        fmt::format("{} needs a schema registry, and none is configured. For the built-in one, set "
                    "moldau.schema.registry.listener on the brokers",
                    address.name));
  Call call{.deadline = now_() + kCallTimeout};
  {
    const std::lock_guard lock(mutex_);
    if (outage_ && now_() < retry_at_) return std::unexpected(*outage_);
    call.url = first_url_;
  }
  TRY_ASSIGN(call.connection, connect_(settings_));
  return call;
}

Result<http::Response> RegistryClient::get(Call& call, const SchemaAddress& address) {
  for (size_t tried = 1;; ++tried) {
    auto response = get_from_next_url(call, address);
    if (response) TRY(check_response_status(response->status, address));
    if (response || response.error().code != ErrorCode::kBrokerNotAvailable) return response;
    const std::lock_guard lock(mutex_);
    first_url_ = call.url = (call.url + 1) % settings_.urls.size();
    if (tried < settings_.urls.size() && now_() < call.deadline) continue;
    outage_ = response.error();
    retry_at_ = now_() + kRetryAfter;
    return response;
  }
}

Result<http::Response> RegistryClient::get_from_next_url(const Call& call,
                                                         const SchemaAddress& address) const {
  const http::Url& url = settings_.urls[call.url];
  http::ClientRequest request = registry_request(settings_, url, address.path);
  request.timeout = std::clamp<Duration>(call.deadline - now_(), Duration::zero(), kRequestTimeout);
  request.max_response_bytes = kMaxResponseBytes;
  http::ClientResult response = call.connection(std::move(request));
  if (!response && response.error().kind == http::ClientError::Kind::kTooLarge)
    return invalid_request(fmt::format("{} is larger than {} MiB", address.name, kMaxSchemaBytes >> 20));
  const std::string failure = describe_outage(settings_, response);
  if (failure.empty()) return *std::move(response);
  return fail(ErrorCode::kBrokerNotAvailable, fmt::format("{} {}", settings_.name_of(url), failure));
}

}  // namespace moldau::registry
