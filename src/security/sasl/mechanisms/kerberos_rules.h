// sasl.kerberos.principal.to.local.rules: the user name of a Kerberos principal. The first rule that applies decides.
//
//   DEFAULT                                   the first component, if the realm is the default realm
//   RULE:[COUNT:FORMAT](MATCH)s/FROM/TO/g/L   for principals with COUNT components; $0 is the realm, $1 and $2 the components
//
// RE2 runs the expressions, so the time is linear in the length of the name.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::sasl {

// Immutable; any thread may use it.
class KerberosRules {
 public:
  struct Rule;
  static Result<KerberosRules> parse(std::string_view list);
  Result<std::string> user_of(std::string_view principal, std::string_view default_realm) const;

 private:
  std::vector<std::shared_ptr<const Rule>> rules_;
};

}  // namespace moldau::sasl
