// JAAS configurations: the value of sasl.jaas.config, and the file that java.security.auth.login.config names.
// Errors give a line number and quote nothing, because the text has passwords.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/properties.h"

namespace moldau::sasl {

// CLASS required NAME="VALUE" ... ;
struct JaasEntry {
  std::string module;
  config::Properties options;
  Status expanded;  // an error if a ${NAME} is not set; it counts only if the entry is used
};
using JaasFile =
    std::map<std::string, std::vector<JaasEntry>, std::less<>>;  // by section, such as KafkaServer

Result<JaasEntry> parse_jaas_config(std::string_view text);
// ${NAME} in a value is replaced by that system property.
Result<JaasFile> parse_jaas_file(std::string_view text, const config::Properties& system_properties);

}  // namespace moldau::sasl
