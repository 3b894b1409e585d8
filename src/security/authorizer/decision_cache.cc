#include "security/authorizer/decision_cache.h"

#include <algorithm>
#include <array>
#include <cstring>

namespace moldau::authorizer {
namespace {

constexpr size_t kMaxCachedKey = 2048;  // longer names are decided each time
constexpr size_t kBytesPerEntry = 96;   // besides its key

}  // namespace

Requester Sender::requester() const {
  Requester out{std::string(principal_type), Address::parse(host)};
  (out.principal += ':') += principal_name;
  return out;
}

void DecisionCache::replace(Authorizer authorizer) {
  authorizer_ = std::make_shared<const Authorizer>(std::move(authorizer));
  verdicts_.clear();
  older_.clear();
  bytes_ = 0;
}

template <class Decide>
Verdict DecisionCache::cached(const Sender& sender, ResourceType type, int8_t any_with_operation,
                              std::string_view name, const Decide& decide) {
  // The lengths keep the parts of the key apart, whatever characters they have.
  const std::array<uint16_t, 5> head{static_cast<uint16_t>(type), static_cast<uint16_t>(any_with_operation),
                                     static_cast<uint16_t>(sender.principal_type.size()),
                                     static_cast<uint16_t>(sender.principal_name.size()),
                                     static_cast<uint16_t>(sender.host.size())};
  const size_t size = sizeof head + sender.principal_type.size() + sender.principal_name.size() +
                      sender.host.size() + name.size();
  if (size > kMaxCachedKey) return decide();
  if (key_.size() < size) key_.resize(size);
  std::memcpy(key_.data(), head.data(), sizeof head);
  char* end = key_.data() + sizeof head;
  for (const std::string_view part : {sender.principal_type, sender.principal_name, sender.host, name})
    end = std::ranges::copy(part, end).out;
  const absl::string_view key(key_.data(), size);
  if (const auto known = verdicts_.find(key); known != verdicts_.end()) return known->second;

  const auto older = older_.find(key);
  const Verdict verdict = older == older_.end() ? decide() : older->second;
  bytes_ += size + kBytesPerEntry;
  if (bytes_ > kMaxBytes) {
    older_.swap(verdicts_);
    verdicts_.clear();
    bytes_ = size + kBytesPerEntry;
  }
  verdicts_.emplace(key_.substr(0, size), verdict);
  return verdict;
}

Verdict DecisionCache::decide(const Sender& sender, ResourceType type, std::string_view name) {
  return cached(sender, type, 0, name, [&] { return authorizer_->decide(sender.requester(), type, name); });
}

bool DecisionCache::allows_on_any(const Sender& sender, AclOperation operation, ResourceType type) {
  const auto decide = [&] {
    return Verdict{authorizer_->allows_on_any(sender.requester(), operation, type) ? bit(operation) : 0};
  };
  return cached(sender, type, static_cast<int8_t>(operation), {}, decide).allowed != 0;
}

}  // namespace moldau::authorizer
