// Which topic's ACLs apply to a subject. The registry and the console share this rule.
#pragma once
#include <optional>
#include <string_view>

namespace moldau::registry {

// The part before the last hyphen: `orders` for `orders-value` and for `orders-shop.Order`. Nothing: the subject has no hyphen.
inline std::optional<std::string_view> topic_of_subject(std::string_view subject) {
  const size_t hyphen = subject.rfind('-');
  return hyphen == std::string_view::npos ? std::nullopt : std::optional(subject.substr(0, hyphen));
}

}  // namespace moldau::registry
