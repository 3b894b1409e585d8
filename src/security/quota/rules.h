// Rules: the values of one quota key for users and client ids, and which of them applies to a client (KIP-55).
//
// The first of these entities that has a value applies. Clients share a bucket if they agree in what the entity names.
//
//   1 user, client id            4 default user, client id            7 client id
//   2 user, default client id    5 default user, default client id    8 default client id
//   3 user                       6 default user
//
// As in Kafka, an empty client id matches no client id, not even the default.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <optional>
#include <string>
#include <string_view>

#include "metadata/client_quotas.h"

namespace moldau::quota {

struct ClientName {
  std::string_view user, client_id;
  uint64_t connection = 0;  // tells apart the consumers that share a bucket
};

class Rules {
 public:
  struct Rule {
    QuotaEntity entity;
    double limit = 0;
    bool per_user = false, per_client_id = false;
  };

  // Ignores an entity of another type, and a limit that is not positive.
  void add(const QuotaEntity& entity, double limit);
  void remove(const QuotaEntity& entity);
  const Rule* find(ClientName client) const;  // null: the client has no quota
  bool has(const QuotaEntity& entity) const;
  bool empty() const { return by_user_.empty(); }

 private:
  // By an entity's name for one type: a given name, the default, or none.
  template <class T>
  struct Choice {
    absl::flat_hash_map<std::string, T> named;
    std::optional<T> by_default, absent;

    bool empty() const { return named.empty() && !by_default && !absent; }
    T& insert(const QuotaEntity& entity, std::string_view type);
    void erase(const QuotaEntity& entity, std::string_view type);
    const T* exactly(const QuotaEntity& entity, std::string_view type) const;
    // The first result of `find` that is not null, from the most specific choice on.
    template <class Find>
    const Rule* first(std::string_view name, const Find& find) const;
  };

  Choice<Choice<Rule>> by_user_;
};

}  // namespace moldau::quota
