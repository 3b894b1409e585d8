#include "cli/context/jaas_login.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

namespace moldau::cli {

std::string as_property(std::string_view value) {
  return absl::StrReplaceAll(std::string(value), {{"\\", "\\\\"}});
}

std::string jaas_login(std::string_view mechanism, std::string_view user, std::string_view password) {
  const auto escaped = [](std::string_view text) {
    return absl::StrReplaceAll(std::string(text), {{"\\", "\\\\"}, {"\"", "\\\""}});
  };
  return as_property(fmt::format(R"({} username="{}" password="{}";)",
                                 mechanism == "PLAIN" ? kPlainEntry : kScramEntry, escaped(user),
                                 escaped(password)));
}

}  // namespace moldau::cli
