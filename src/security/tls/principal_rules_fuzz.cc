// A subject, a line feed, and arbitrary text as ssl.principal.mapping.rules.
#include "base/assert.h"
#include "base/bytes.h"
#include "security/tls/principal_rules.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using moldau::tls::PrincipalRules;
  const std::string_view input = moldau::as_text({data, size}).substr(0, 512);
  const std::string_view subject = input.substr(0, input.find('\n'));
  const std::string text(input.substr(subject.size()));
  for (const std::string& rules : {text, "RULE:" + text, "RULE:(.*)/" + text}) {
    const auto parsed = PrincipalRules::parse(rules);
    if (!parsed) continue;
    // A rule at the end changes the result only for a subject that had none.
    const auto extended = PrincipalRules::parse(rules + ",DEFAULT");
    ASSERT(extended && extended->apply(subject) == parsed->apply(subject).value_or(std::string(subject)));
  }
  return 0;
}
