// RegistryAdmin: any call of Confluent's REST API, for `moldau schema`, `moldau apply` and the console's pages.
// Owner: the calling thread.
#pragma once
#include "base/json/json.h"
#include "client/registry/registry_client.h"

namespace moldau::registry {

// A version as a registry describes it.
struct ListedVersion {
  static ListedVersion read(const json::Value& described);

  std::string subject;
  int32_t version = 0;
  int32_t id = 0;
  std::string type;  // AVRO, PROTOBUF or JSON
  std::string text;  // for a person: JSON is indented
  struct Reference {
    std::string name;
    std::string subject;
    int32_t version = 0;
  };
  std::vector<Reference> references;
  bool is_deleted = false;  // only the built-in registry says so
};

class RegistryAdmin {
 public:
  static Result<RegistryAdmin> open(Settings settings, const Connect& connect, Duration timeout);

  // An error has the registry's message. Its code is RESOURCE_NOT_FOUND for HTTP 404, TOPIC_AUTHORIZATION_FAILED for 403,
  // UNSUPPORTED_VERSION if the cluster has no registry or it is off, BROKER_NOT_AVAILABLE for an outage, and otherwise INVALID_CONFIG.
  Result<json::Value> call(std::string_view method, const std::string& path,
                           const json::Value& body = nullptr);
  // Null for HTTP 404.
  Result<json::Value> find(std::string_view method, const std::string& path,
                           const json::Value& body = nullptr);

  Result<std::vector<int32_t>> versions(std::string_view subject,
                                        bool with_deleted);  // ascending; empty: no such subject
  Result<ListedVersion> version(std::string_view subject, std::optional<int32_t> number);
  Result<std::string> level(std::string_view subject);  // the compatibility level in force
  Result<SchemaSource> source(std::string_view subject, int32_t version) const;  // with all its references

 private:
  RegistryAdmin(Settings settings, Connection connection, Duration timeout)
      : settings_(std::move(settings)), connection_(std::move(connection)), timeout_(timeout) {}

  Settings settings_;
  Connection connection_;
  Duration timeout_;
  size_t url_ = 0;  // the one that has responded last
};

}  // namespace moldau::registry
