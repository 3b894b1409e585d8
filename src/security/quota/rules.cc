#include "security/quota/rules.h"

namespace moldau::quota {

template <class T>
T& Rules::Choice<T>::insert(const QuotaEntity& entity, std::string_view type) {
  const auto part = entity.find(type);
  if (part != entity.end() && part->second) return named[*part->second];
  std::optional<T>& unnamed = part == entity.end() ? absent : by_default;
  if (!unnamed) unnamed = T{};
  return *unnamed;
}

template <class T>
void Rules::Choice<T>::erase(const QuotaEntity& entity, std::string_view type) {
  const auto part = entity.find(type);
  if (part != entity.end() && part->second)
    named.erase(*part->second);
  else
    (part == entity.end() ? absent : by_default).reset();
}

template <class T>
const T* Rules::Choice<T>::exactly(const QuotaEntity& entity, std::string_view type) const {
  const auto part = entity.find(type);
  if (part != entity.end() && part->second) {
    const auto at = named.find(*part->second);
    return at == named.end() ? nullptr : &at->second;
  }
  const std::optional<T>& unnamed = part == entity.end() ? absent : by_default;
  return unnamed ? &*unnamed : nullptr;
}

template <class T>
template <class Find>
const Rules::Rule* Rules::Choice<T>::first(std::string_view name, const Find& find) const {
  const Rule* rule = nullptr;
  if (!name.empty()) {
    const auto at = named.find(absl::string_view(name.data(), name.size()));
    if (at != named.end()) rule = find(at->second);
    if (!rule && by_default) rule = find(*by_default);
  }
  return !rule && absent ? find(*absent) : rule;
}

void Rules::add(const QuotaEntity& entity, double limit) {
  const size_t users = entity.count(kQuotaUser), client_ids = entity.count(kQuotaClientId);
  if (entity.empty() || users + client_ids != entity.size() || !(limit > 0)) return;
  by_user_.insert(entity, kQuotaUser).insert(entity, kQuotaClientId) = {entity, limit, users > 0,
                                                                        client_ids > 0};
}

void Rules::remove(const QuotaEntity& entity) {
  if (!has(entity)) return;
  Choice<Rule>& by_client_id = by_user_.insert(entity, kQuotaUser);
  by_client_id.erase(entity, kQuotaClientId);
  if (by_client_id.empty()) by_user_.erase(entity, kQuotaUser);
}

const Rules::Rule* Rules::find(ClientName client) const {
  return by_user_.first(client.user, [&](const Choice<Rule>& by_client_id) {
    return by_client_id.first(client.client_id, [](const Rule& rule) { return &rule; });
  });
}

bool Rules::has(const QuotaEntity& entity) const {
  const Choice<Rule>* by_client_id = by_user_.exactly(entity, kQuotaUser);
  const Rule* rule = by_client_id ? by_client_id->exactly(entity, kQuotaClientId) : nullptr;
  return rule != nullptr && rule->entity == entity;
}

}  // namespace moldau::quota
