// PrincipalRules: ssl.principal.mapping.rules (KIP-371), which turn a certificate's subject into a principal's name.
// The first rule that matches the whole subject applies. Patterns are RE2's, so matching takes linear time. Immutable.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::tls {

class PrincipalRules {
 public:
  // A list of DEFAULT and RULE:pattern/replacement/[L|U]. INVALID_CONFIG names the rule.
  static Result<PrincipalRules> parse(std::string_view text);

  // nullopt: no rule matches.
  std::optional<std::string> apply(std::string_view subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;
};

}  // namespace moldau::tls
