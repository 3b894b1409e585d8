// SpecSchemas: the section `schemas` of a file for `moldau apply`. Unlike the other sections, it goes to the schema registry.
#pragma once
#include "cli/apply/cluster_spec.h"
#include "cli/registry/subjects.h"

namespace moldau::cli {

class SpecSchemas {
 public:
  // Reads the schemas' files and compares them with the registry. Changes nothing. Returns the errors, with their lines.
  std::vector<Error> plan(Session& session, const std::vector<ClusterSpec::Subject>& wanted);
  void add_rows(Table& changes) const;
  // Stops at the first error.
  std::vector<Error> write();

 private:
  struct Change {
    ClusterSpec::Subject subject;
    std::optional<registry::SchemaSource> source = {};  // nothing: the subject has it already
    std::string old_level = {};                         // empty: the level stays
  };

  Status plan_subject(Session& session, const ClusterSpec::Subject& subject);
  Status write_subject(const Change& change);

  std::optional<registry::RegistryAdmin> admin_;
  std::vector<Change> changes_;
  std::map<std::string, std::string> references_;  // their texts, by subject
};

}  // namespace moldau::cli
