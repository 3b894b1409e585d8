// The parsers of SASL's configuration: JAAS entries and files, Kerberos rules and URLs.
#include "base/assert.h"
#include "base/bytes.h"
#include "security/sasl/mechanisms/settings.h"
#include "security/sasl/mechanisms/text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace moldau::sasl;
  const std::string text(moldau::as_text({data, size}));
  static_cast<void>(parse_jaas_config(text));
  static_cast<void>(parse_jaas_file(text, {{"a", text}}));
  static_cast<void>(parse_jaas_file("A { m required " + text + "; };", {{"a", "${a}"}}));
  for (const char* scheme : {"", "https://", "file:"}) {
    const auto url = moldau::http::parse_url(scheme + text);
    ASSERT(!url || url->scheme == moldau::http::Url::Scheme::kFile ||
           url->path.find_first_of("\r\n ") == std::string::npos);
  }
  const auto parts = split(text, '\n', 2);  // rules, then a principal
  for (const char* front : {"", "RULE:[1:", "RULE:[2:$1$2]"}) {
    const auto rules = KerberosRules::parse(front + std::string(parts.front()));
    if (!rules) continue;
    for (const std::string_view principal :
         {parts.back(), std::string_view("a@R"), std::string_view("a/b@R")}) {
      const auto user = rules->user_of(principal, "R");
      ASSERT(!user || (!user->empty() && user->find_first_of("/@") == std::string::npos));
    }
  }
  return 0;
}
