// Java properties files, as server.properties is one: `key=value`, `key: value` or `key value`, comments with
// # or !, a backslash at the end continues the line, \uXXXX and the usual escapes; of two lines with one key
// the later wins.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::config {

using Properties = std::map<std::string, std::string, std::less<>>;

struct PropertiesFile {
  Properties properties;
  std::vector<std::string> warnings;  // repeated keys and dropped backslashes; they show no value
};

// `bytes` may have any encoding that decode_text() knows. Errors name the cause and, for a bad escape, the line.
Result<PropertiesFile> read_properties_file(std::string_view bytes);

}  // namespace moldau::config
