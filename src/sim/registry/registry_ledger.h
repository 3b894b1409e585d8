// RegistryLedger: what the registry has told its clients, held to the invariants.
//
//   registry: id         an id never names another schema
//   registry: once       a subject has each schema once, and a repeated registration gives the same id and version
//   registry: level      the versions of a subject are compatible
//   registry: missing    no broker says that an acknowledged schema is missing
//   registry: reference  each reference leads to a version that is not deleted, or only as softly as its referrer
//   registry: valid      a topic with schema validation takes exactly the valid records (checked by validated_producer.h)
//   registry: replay     a new leader has the same state after compaction (checked by the workload)
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/json/json.h"
#include "sim/invariants/invariant_report.h"

namespace moldau::sim {

inline constexpr std::string_view kKeptSubject = "kept-value";  // nothing of it is ever deleted

// Two of these schemas are compatible if, and only if, they agree in `is_text`. `number` makes them differ.
std::string numbered_schema(int number, bool is_text);

class RegistryLedger {
 public:
  explicit RegistryLedger(InvariantReport& report) : report_(report) {}

  void on_registered(std::string_view subject, const json::Value& request, const json::Value& response);
  void on_lookup(int32_t id, const json::Value* found);  // null: HTTP 404
  // Of all versions, also deleted ones. `kept_before` is kept_ids().size() when the request was sent.
  void on_listing(const json::Value& versions, size_t kept_before);

  const std::vector<int32_t>& kept_ids() const { return kept_ids_; }
  int32_t highest_id() const { return by_id_.empty() ? 0 : by_id_.rbegin()->first; }

 private:
  void note_id(int32_t id, const json::Value& schema);
  void check_references(const json::Value& versions);

  InvariantReport& report_;
  std::map<int32_t, std::string> by_id_;
  std::map<std::string, std::string> kept_;  // the response to each schema of kKeptSubject
  std::vector<int32_t> kept_ids_;
};

}  // namespace moldau::sim
