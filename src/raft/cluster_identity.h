// ClusterIdentity: which cluster this node's quorum is of, as far as it is known, and what requests of other nodes may say of it.
// (KIP-78, KIP-1262) A value; owner: the control lane.
//
//   known here   said      answer
//   nothing      nothing   accepted
//   nothing      X         accepted; of a voter it is a hint: whoever has to make up an id takes that one
//   X            nothing   accepted: so a node without an id finds the leader, and the id in its log
//   X            X         accepted
//   X            Y         INCONSISTENT_CLUSTER_ID, and nothing else happens
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/assert.h"
#include "base/error_code.h"
#include "base/ids.h"

namespace moldau {

class ClusterIdentity {
 public:
  struct Hint {
    std::string cluster_id;
    bool knows_own_levels = false;  // it is a node of Moldau: it can run at a metadata.version of our own
  };

  explicit ClusterIdentity(std::optional<std::string> own) : own_(std::move(own)) {}

  const std::optional<std::string>& own() const { return own_; }
  // Once: requests that are on their way refer to it.
  void set(std::string id) {
    ASSERT(!own_, "a node never changes its cluster");
    own_ = std::move(id);
    hints_.clear();
  }

  ErrorCode check(const std::optional<std::string>& said) const {
    return own_ && said && *own_ != *said ? ErrorCode::kInconsistentClusterId : ErrorCode::kNone;
  }
  // A voter has been heard, whose request was accepted.
  void note(BrokerId voter, const std::optional<std::string>& said, bool knows_own_levels) {
    heard_.insert(voter);
    if (!own_ && said) hints_[voter] = {*said, knows_own_levels};
  }
  bool has_heard(BrokerId voter) const { return heard_.contains(voter); }
  const std::map<BrokerId, Hint>& hints() const { return hints_; }  // by voter; none once the id is known

 private:
  std::optional<std::string> own_;
  std::set<BrokerId> heard_;
  std::map<BrokerId, Hint> hints_;
};

}  // namespace moldau
