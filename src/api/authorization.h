// Authorization: a node's authorizer on all its lanes, with the audit log and the count of denials. Only a node with
// authorizer.class.name has one. Handlers use it through api/access.h.
//
// Owner: the control lane, which indexes each change once. Each lane has a copy of the index and touches only its own slot.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "ports/metrics.h"
#include "security/authorizer/configuration.h"
#include "security/authorizer/decision_cache.h"

namespace moldau::api {

class Authorization {
 public:
  static constexpr int kAuditLinesPerSecond = 100;  // of one lane

  Authorization(io::Runtime& runtime, authorizer::Configuration options);

  // On the control lane, before the lanes get the image that has these ACLs. The first call ends the loading.
  void load(const authorizer::Authorizer::Acls& acls);
  bool starts_early(const std::string& listener) const { return early_start_listeners_.contains(listener); }

  // These are called on the lane.
  authorizer::DecisionCache& decisions(const io::Lane& lane) { return slot(lane).decisions; }
  uint64_t denials(size_t lane) const { return slots_[lane].denials; }
  // Counts a denial, and logs line() unless the lane has used up this second's lines.
  template <class Line>
  void audit(io::Lane& lane, const Line& line) {
    if (count_denial(lane)) write_audit(lane, line());
  }

 private:
  struct alignas(64) Slot {
    authorizer::DecisionCache decisions;
    uint64_t denials = 0;
    uint64_t unlogged = 0;  // since the last line
    Instant second_ends{};
    int lines_left = 0;
  };

  Slot& slot(const io::Lane& lane) { return slots_[static_cast<size_t>(lane.index())]; }
  bool count_denial(io::Lane& lane);
  void write_audit(const io::Lane& lane, std::string line);

  io::Runtime& runtime_;
  const std::set<std::string> early_start_listeners_;
  authorizer::Authorizer newest_;
  std::vector<Slot> slots_;
};

// `find` is called on any lane once the node runs. It returns null if the node has no authorizer.
void add_authorization_metrics(metrics::Registry& registry, std::function<const Authorization*()> find);

}  // namespace moldau::api
