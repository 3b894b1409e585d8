#include "cli/playground/logins.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/json/json.h"
#include "cli/context/jaas_login.h"
#include "cli/playground/folder.h"

namespace moldau::cli::playground {

std::string logins_folder(const std::string& folder) {
  return folder + "/logins";
}

bool has_logins(const std::string& folder) {
  std::error_code unknown;
  return std::filesystem::exists(logins_folder(folder), unknown);
}

Status write_login(const std::string& folder, const std::string& bootstrap_servers, const Login& login) {
  TRY(prepare_directory(logins_folder(folder), false));
  const std::string path =
      logins_folder(folder) + "/" + absl::StrReplaceAll(login.user, {{"%", "%25"}, {"/", "%2F"}});
  json::Object settings{{"bootstrap.servers", bootstrap_servers},
                        {"security.protocol", "SASL_PLAINTEXT"},
                        {"sasl.mechanism", login.mechanism}};
  const auto as_lines = [&settings] {
    std::string lines;
    for (const auto& [key, value] : settings)
      lines += fmt::format("{}={}\n", std::string_view(key), std::string_view(value.as_string()));
    return lines;
  };
  TRY(write_file(path + ".properties",
                 fmt::format("{}sasl.jaas.config={}\nbasic.auth.credentials.source=SASL_INHERIT\n",
                             as_lines(), jaas_login(login.mechanism, login.user, login.password))));
  settings["sasl.username"] = login.user;
  settings["sasl.password"] = login.password;
  TRY(write_file(path + ".librdkafka.properties", as_lines()));
  return write_file(path + ".json", json::serialize(settings) + "\n");
}

std::string admin_login_file(const std::string& folder) {
  return has_logins(folder) ? fmt::format("{}/{}.properties", logins_folder(folder), kRunAdmin) : "";
}

Result<config::Properties> read_admin_login(const std::string& folder) {
  if (!has_logins(folder)) return config::Properties();
  std::ostringstream text;
  text << std::ifstream(admin_login_file(folder)).rdbuf();
  TRY_ASSIGN(auto file, config::read_properties_file(text.view()));
  return std::move(file.properties);
}

}  // namespace moldau::cli::playground
