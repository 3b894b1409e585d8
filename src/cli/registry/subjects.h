// What `moldau schema` and `moldau apply` do with a local schema and a subject.
#pragma once
#include "cli/session.h"
#include "client/registry/registry_admin.h"
#include "formats/codec/findings.h"

namespace moldau::cli {

// `url` is the value of --schema-registry.
Result<registry::RegistryAdmin> open_registry(Session& session, const std::string& url);
// In any letter case, and with a hyphen or an underscore. The result is as the registry spells it.
Result<std::string> parse_level(std::string_view text);
Status set_level(registry::RegistryAdmin& admin, const std::string& subject, const std::string& level);

struct SchemaVerdict {
  std::vector<std::string> errors;  // empty: it is compatible
  std::vector<std::string> warnings;

  void add(const registry::Findings& findings, const std::string& prefix);
};

// Also compares each reference that has changed with its own subject.
// It compares here, and not in the registry, because the schema's references may not be registered yet.
Result<SchemaVerdict> compare_with_subject(registry::RegistryAdmin& admin, const std::string& subject,
                                           const registry::SchemaSource& source, const std::string& level);

// The same, but an incompatible schema is an error, and the warnings go to standard error.
Status require_compatible(Session& session, registry::RegistryAdmin& admin, const std::string& subject,
                          const registry::SchemaSource& source, const std::string& level);

// The subject of one of a schema's references, as with Confluent's serializers: an import's path, an Avro type's full name, or
// the name of a JSON Schema's file.
std::string subject_of_reference(registry::SchemaType type, const registry::SchemaText& reference);

struct Registration {
  int32_t version = 0;
  int32_t id = 0;
  bool is_new = false;
};

// Nothing: the subject lacks the schema.
Result<std::optional<Registration>> find_registration(registry::RegistryAdmin& admin,
                                                      const std::string& subject,
                                                      const registry::SchemaSource& source);
// Registers the references too.
Result<Registration> register_source(registry::RegistryAdmin& admin, const std::string& subject,
                                     const registry::SchemaSource& source);

}  // namespace moldau::cli
