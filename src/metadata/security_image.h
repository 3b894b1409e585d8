// SecurityImage: the ACLs (KIP-801), SCRAM credentials (KIP-554, KIP-900) and delegation tokens (KIP-48) of a ClusterImage.
// Copies share their entries. `a.acls.same_as(b.acls)` tells in constant time that two images have the same ACLs, and
// PersistentMap::for_each_difference() finds the changes without visiting the rest.
//
// Invariants
//   S1  an ACL never changes: it is added and removed under its id
//   S2  a credential's keys are secret: they go into metadata records and SCRAM exchanges, and nowhere else
//   S3  a token's HMAC is not stored: each node computes it from the token id and delegation.token.secret.key
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/persistent_map.h"
#include "base/time.h"
#include "base/uuid.h"

namespace moldau {

// The numbers are those of Kafka's protocol and records.
struct StandardAcl {
  int8_t resource_type = 0;  // 2 topic, 3 group, 4 cluster, 5 transactional id, 6 delegation token, 7 user
  std::string resource_name;
  int8_t pattern_type = 0;  // 3 literal, 4 prefixed
  std::string principal;    // "User:alice"
  std::string host;
  int8_t operation = 0;
  int8_t permission_type = 0;  // 2 deny, 3 allow

  auto operator<=>(const StandardAcl&) const = default;
};

inline constexpr int8_t kScramSha256 = 1;
inline constexpr int8_t kScramSha512 = 2;

struct StoredScramCredential {
  std::string salt;  // raw bytes, like the keys
  std::string stored_key;
  std::string server_key;
  int32_t iterations = 0;

  bool operator==(const StoredScramCredential&) const = default;
};

using ScramKey = std::pair<std::string, int8_t>;  // user name and mechanism
using ScramKeyView = std::pair<std::string_view, int8_t>;
struct ScramKeyLess {
  bool operator()(const ScramKeyView& a, const ScramKeyView& b) const { return a < b; }
};

// Principals are written "User:alice".
struct DelegationToken {
  std::string owner;
  std::string requester;
  std::vector<std::string> renewers;
  WallMs issue_timestamp = 0;
  WallMs max_timestamp = 0;
  WallMs expiry_timestamp = 0;

  bool operator==(const DelegationToken&) const = default;
  // An expired token stays in the image until the controller's next check removes it.
  bool is_expired(WallMs now) const { return max_timestamp < now || expiry_timestamp < now; }
};

struct SecurityImage {
  PersistentMap<Uuid, StandardAcl> acls;
  PersistentMap<ScramKey, StoredScramCredential, ScramKeyLess> scram_credentials;
  PersistentMap<std::string, DelegationToken> tokens;  // by token id

  const StoredScramCredential* scram_credential(int8_t mechanism, std::string_view user) const {
    return scram_credentials.find(ScramKeyView{user, mechanism});
  }
  const DelegationToken* token(std::string_view id) const { return tokens.find(id); }
  bool empty() const { return acls.empty() && scram_credentials.empty() && tokens.empty(); }
};

}  // namespace moldau
