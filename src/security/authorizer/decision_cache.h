// DecisionCache: one lane's authorizer, and its recent decisions. A repeated decision costs one hash lookup and no allocation.
//
// Invariants
//   C1  each entry was decided by the current authorizer
//   C2  there are two generations of at most about kMaxBytes each; when the newer one is full, the older one is dropped
#pragma once
#include <absl/container/flat_hash_map.h>

#include <memory>
#include <string>
#include <string_view>

#include "security/authorizer/authorizer.h"

namespace moldau::authorizer {

// A requester as a connection has it.
struct Sender {
  std::string_view principal_type, principal_name, host;

  Requester requester() const;
};

class DecisionCache {
 public:
  static constexpr size_t kMaxBytes = 2 << 20;

  explicit DecisionCache(Authorizer authorizer)
      : authorizer_(std::make_shared<const Authorizer>(std::move(authorizer))) {}

  const Authorizer& authorizer() const { return *authorizer_; }
  // The current authorizer, for use on any lane and after replace().
  std::shared_ptr<const Authorizer> snapshot() const { return authorizer_; }
  void replace(Authorizer authorizer);

  Verdict decide(const Sender& sender, ResourceType type, std::string_view name);
  bool allows_on_any(const Sender& sender, AclOperation operation, ResourceType type);
  size_t bytes() const { return bytes_; }

 private:
  template <class Decide>
  Verdict cached(const Sender& sender, ResourceType type, int8_t any_with_operation, std::string_view name,
                 const Decide& decide);

  std::shared_ptr<const Authorizer> authorizer_;
  absl::flat_hash_map<std::string, Verdict> verdicts_, older_;
  size_t bytes_ = 0;  // of verdicts_
  std::string key_;   // reused
};

}  // namespace moldau::authorizer
