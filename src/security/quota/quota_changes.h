// The differences between two versions of the metadata's client quotas. The time depends on the changes, not on the quotas.
#pragma once
#include <optional>
#include <string_view>

#include "metadata/client_quotas.h"

namespace moldau {

inline bool operator==(const QuotaValues& a, const QuotaValues& b) {
  bool equal = true;
  QuotaValues::for_each_difference(a, b, [&](const auto&... /*difference*/) { equal = false; });
  return equal;
}

namespace quota {

using StoredQuotas = PersistentMap<QuotaEntity, QuotaValues>;

// Calls `visit(entity, limit)` where the value of `key` differs. The limit is empty if it was removed or is not positive.
template <class Visit>
void for_each_change(const StoredQuotas& before, const StoredQuotas& after, std::string_view key,
                     const Visit& visit) {
  const auto limit_in = [key](const QuotaValues* values) {
    const double* limit = values ? values->find(key) : nullptr;
    return limit && *limit > 0 ? std::optional(*limit) : std::nullopt;
  };
  StoredQuotas::for_each_difference(
      before, after, [&](const QuotaEntity& entity, const QuotaValues* old, const QuotaValues* now) {
        if (limit_in(old) != limit_in(now)) visit(entity, limit_in(now));
      });
}

}  // namespace quota
}  // namespace moldau
