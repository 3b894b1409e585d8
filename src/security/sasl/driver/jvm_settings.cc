#include "security/sasl/driver/jvm_settings.h"

#include <fmt/format.h>

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "security/tls/jvm_options.h"

namespace moldau::sasl {
namespace {

// Adds the properties that every JVM defines, and that paths in JAAS files use.
config::Properties with_standard_properties(config::Properties properties) {
  passwd entry{};
  passwd* user = nullptr;
  std::array<char, 16384> space{};
  if (::getpwuid_r(::getuid(), &entry, space.data(), space.size(), &user) == 0 && user) {
    properties.emplace("user.name", user->pw_name);
    properties.emplace("user.home", user->pw_dir);
  }
  if (const char* home = std::getenv("HOME")) properties.emplace("user.home", home);
  if (::getcwd(space.data(), space.size())) properties.emplace("user.dir", space.data());
  properties.emplace("java.io.tmpdir", "/tmp");
  properties.emplace("file.separator", "/");
  return properties;
}

Result<JaasFile> read_jaas_file(const config::Properties& properties, const ReadFile& read_file) {
  const auto named = properties.find(kJaasFileProperty);
  if (named == properties.end()) return JaasFile();
  std::string path = named->second.substr(named->second.starts_with('=') ? 1 : 0);
  if (const auto url = http::parse_url(path); url && url->scheme == http::Url::Scheme::kFile)
    path = url->path;
  const auto text = read_file(path);
  if (!text) return invalid_config(fmt::format("cannot read the JAAS file: {}", text.error().message));
  auto file = parse_jaas_file(*text, with_standard_properties(properties));
  if (!file)
    return invalid_config(fmt::format("the JAAS file {} is invalid: {}.", path, file.error().message));
  return file;
}

}  // namespace

JvmSettings read_jvm_settings(const ReadFile& read_file) {
  JvmSettings jvm{.system_properties = tls::jvm_properties()};
  jvm.jaas_file = read_jaas_file(jvm.system_properties, read_file);
  return jvm;
}

JvmSettings read_jvm_settings(io::FileSystem& files) {
  return read_jvm_settings([&files](const std::string& path) -> Result<std::string> {
    auto text = files.read_whole(path);
    if (!text) return invalid_config(text.error().message);
    return *std::move(text);
  });
}

void export_kerberos_config() {
  const config::Properties properties = tls::jvm_properties();
  if (const auto path = properties.find("java.security.krb5.conf"); path != properties.end())
    ::setenv("KRB5_CONFIG", path->second.c_str(), 1);
}

}  // namespace moldau::sasl
