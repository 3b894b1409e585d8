// Candidate: the schema in the body of a request, and how it relates to the stored ones.
#pragma once
#include "registry/api/api_call.h"

namespace moldau::registry {

class Candidate {
 public:
  // Checks the form, the size and the references. It does not check that the schema is valid.
  static Refusable<Candidate> read(const ApiCall& call);

  const Schema& schema() const { return schema_; }
  Schema to_store() const;
  // It must follow its format's specification, unless the last of `older` does not either. Other registries accept such
  // schemas, for example with a default of the wrong type, and their subjects must be able to change after a takeover.
  Refusable<void> check(const Versions& older) const;
  // Records can be read with it. That is enough for an import.
  Refusable<void> check_leniently() const;

  // The last of `versions` that the request means. A request without metadata and rules also means a version that has some.
  const Version* find_in(const Versions& versions) const;
  // A new version keeps the metadata and rules of the one before, unless it has its own.
  void inherit_from(const Version& previous);
  std::optional<int32_t> known_id() const;
  bool is_same_as(const Schema& stored) const;  // with the same metadata and rules

  // Why it is incompatible at `level`; empty if it is compatible. A schema that cannot be compared is incompatible.
  std::vector<std::string> conflicts_with(const Versions& older, std::string_view level) const;

 private:
  Candidate(const Store& store, Schema schema, SchemaSource source, bool ignores_order)
      : store_(&store),
        schema_(std::move(schema)),
        source_(std::move(source)),
        ignores_order_(ignores_order) {}
  bool has_content_of(const Schema& stored) const;
  bool inlines_references_of(const Schema& stored) const;

  const Store* store_;
  Schema schema_;
  SchemaSource source_;
  mutable std::optional<std::string> protobuf_form_;
  bool ignores_order_;  // of Protobuf's fields: the request has `normalize`
};

}  // namespace moldau::registry
