#include "cmd/read_node_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "base/escape.h"
#include "base/text_decoder.h"
#include "base/utf8.h"
#include "cmd/machine_options.h"
#include "cmd/read_file.h"
#include "config/environment.h"
#include "config/odd_values.h"
#include "config/providers.h"
#include "config/resolution.h"
#include "config/secrets.h"
#include "config/value.h"
#include "raft/metadata/suggested_command.h"
#include "security/sasl/driver/jvm_settings.h"
#include "server/options/security_options.h"

namespace moldau::cmd {
namespace {

// Earlier releases used the bytes of a Latin-1 path undecoded. Such a node must not start empty next to its data.
Status check_latin1_directory(const std::string& path) {
  std::string latin1;
  for (std::string_view rest = path; !rest.empty();) {
    const auto point = take_code_point(rest);
    if (!point || *point > 0xff) return {};
    latin1 += static_cast<char>(*point);
  }
  if (latin1 == path || real_path(path + "/meta.properties") || !real_path(latin1 + "/meta.properties"))
    return {};
  return invalid_config(
      fmt::format("the data is in {}, whose name is encoded in Latin-1. Rename the directory to {} in UTF-8.",
                  latin1, path));
}

// Kafka's default is in the temporary directory, which a reboot may empty. A node that has data there keeps it.
void default_to_lasting_directory(config::Properties& given) {
  const auto whose = given.find(kDefaultsKey);
  if (given.contains("log.dir") || (whose != given.end() && config::trim(whose->second) == "kafka")) return;
  const std::string kafkas(config::find_broker_key("log.dir")->default_value.value_or(""));
  if (real_path("data/meta.properties") || !real_path(kafkas + "/meta.properties"))
    given.try_emplace("log.dirs", "data");
}

std::string config_arguments(const NodeConfiguration& command) {
  std::error_code error;
  const std::string file =
      command.file.empty() ? "" : std::filesystem::absolute(command.file, error).string();
  std::string arguments = "--config " + shell_word(file);
  for (const std::string& override : command.overrides) {
    // The arguments are logged, so they leave out values that may be secret.
    const config::Key* key =
        config::find_broker_key(config::trim(std::string_view(override).substr(0, override.find('='))));
    if (key && key->type != config::Type::kPassword && !config::has_url_login(override) &&
        config::hide_secrets(override) == override)
      arguments += " --override " + shell_word(override);
  }
  return arguments;
}

class NodeOptionsReader {
 public:
  explicit NodeOptionsReader(const NodeConfiguration& command) : command_(command) {}

  Result<server::NodeOptions> read() {
    file_is_optional_ = true;
    server::CheckedOptions checked = check();
    if (!checked.errors.empty()) {
      std::string message = fmt::format("{}", fmt::join(checked.errors, "\n  also: "));
      // The node logs no warnings if it does not start, and those from reading often name the cause.
      for (const std::string& warning : warnings_) message += "\n  note: " + escape_controls(warning);
      return invalid_config(std::move(message));
    }
    fill_advertised_hosts(checked.options);
    checked.options.config_arguments = config_arguments(command_);
    return std::move(checked.options);
  }

  // Formatting storage needs no JAAS file, so only `config check` and `migrate` call this. A node makes these checks when it starts.
  server::CheckedOptions check_with_sasl() {
    server::CheckedOptions checked = check();
    if (!checked.errors.empty()) return checked;
    const Status valid = server::check_sasl_options(checked.options, sasl::read_jvm_settings(read_file));
    if (!valid) checked.errors.push_back(printable(valid.error().message));
    return checked;
  }

  server::CheckedOptions check() {
    server::CheckedOptions checked;
    if (const Status parsed = parse(checked); !parsed) checked.errors.push_back(parsed.error().message);
    for (std::string& error : checked.errors) error = config::hide_secrets(printable(error));
    std::vector<std::string> warnings;
    warnings.reserve(warnings_.size() + checked.options.warnings.size());
    for (const std::string& warning : warnings_) warnings.push_back(escape_controls(warning));
    for (const std::string& warning : checked.options.warnings)
      warnings.push_back(config::hide_secrets(printable(warning)));
    checked.options.warnings = std::move(warnings);
    return checked;
  }

  Result<config::TierOptions> read_tier(std::vector<std::string>& warnings) {
    auto options = parse_tier();
    if (!options) options.error().message = config::hide_secrets(printable(options.error().message));
    std::ranges::transform(warnings_, std::back_inserter(warnings),
                           [](const std::string& text) { return escape_controls(text); });
    return options;
  }

  bool wants_json_log() {
    const auto environment = config::read_environment(command_.environment).value_or(config::Environment());
    const config::Properties given = merge(environment).value_or(environment.properties);
    std::string format;
    if (const auto at = given.find(server::kLogFormatKey); at != given.end()) format = at->second;
    const std::string prefix = fmt::format("{}=", server::kLogFormatKey);
    for (const std::string& override : command_.overrides)  // they count even if the file is unreadable
      if (override.starts_with(prefix)) format = override.substr(prefix.size());
    return config::trim(format) == "json";
  }

 private:
  Result<config::Properties> resolve(const config::Environment& environment) {
    add_warnings(environment.warnings);
    TRY_ASSIGN(const config::Properties given, merge(environment));
    add_warnings(config::odd_value_warnings(given));
    TRY_ASSIGN(auto resolved, config::resolve_providers(given, {command_.environment, real_path, read_file}));
    add_warnings(resolved.warnings);
    provided_ = std::move(resolved.provided);
    return std::move(resolved.properties);
  }

  Result<config::TierOptions> parse_tier() {
    TRY_ASSIGN(const config::Environment environment, config::read_environment(command_.environment));
    TRY_ASSIGN(const config::Properties given, resolve(environment));
    if (!config::is_tiering_enabled(given))
      warnings_.emplace_back(
          "a node with this configuration uses no store: remote.log.storage.system.enable is not true");
    return config::read_tier_options(given, &warnings_);
  }

  // Returns an error after which nothing more can be checked, and adds the others to `checked`.
  Status parse(server::CheckedOptions& checked) {
    TRY_ASSIGN(const config::Environment environment, config::read_environment(command_.environment));
    TRY_ASSIGN(config::Properties given, resolve(environment));
    // An environment that says what the node's roles are stands for a whole file, as in Kafka's container.
    const bool is_single_node = command_.file.empty() && !environment.properties.contains("process.roles");
    if (!is_single_node) default_to_lasting_directory(given);
    checked = server::check_node_options(is_single_node ? server::default_properties(given) : given);
    // The variables of a broker in ZooKeeper mode have no controller listener. Report the mode, not that consequence.
    if (is_single_node && !checked.errors.empty() && given.contains("zookeeper.connect"))
      checked = server::check_node_options(std::move(given));
    server::NodeOptions& options = checked.options;
    if (options.metadata_log_dir.empty()) return {};  // an error names the directories already
    for (const std::string& directory : options.log_dirs) TRY(check_latin1_directory(directory));
    TRY(check_latin1_directory(options.metadata_log_dir));
    if (command_.file.empty() && !options.is_set("log.dirs") && real_path("data/meta.properties") &&
        !real_path(options.log_dirs.front() + "/meta.properties"))
      warnings_.emplace_back(
          "log.dir names a new directory, but ./data holds a node's data. To use that, set log.dirs=data");
    TRY(adapt_to_machine(options));
    options.in_container = command_.in_container;
    options.cluster_id = environment.cluster_id;
    options.log_levels = environment.log_levels;
    return {};
  }

  // The file, then the environment, then the command line.
  Result<config::Properties> merge(const config::Environment& environment) {
    TRY_ASSIGN(config::Properties properties, file_properties());
    for (const auto& [key, value] : environment.properties) properties.insert_or_assign(key, value);
    for (const std::string& argument : command_.overrides) {
      const std::string override = decode_text_line(argument);
      const size_t equals = override.find('=');
      if (equals == std::string::npos || equals == 0) {
        const std::string name =
            override.substr(0, override.find_first_of("=: "));  // the rest may be a password
        return invalid_config(fmt::format("--override {}: must be of the form key=value", name));
      }
      properties.insert_or_assign(std::string(config::trim(override.substr(0, equals))),
                                  std::string(config::trim(override.substr(equals + 1))));
    }
    return properties;
  }

  Result<config::Properties> file_properties() {
    if (command_.file.empty()) return config::Properties();
    const auto bytes = read_file(command_.file);
    if (!bytes) {
      return invalid_config(fmt::format(
          "cannot read {}. Give the path of a server.properties file{}. ({})", command_.file,
          file_is_optional_ ? ", or no path to run a single node with defaults" : "", bytes.error().message));
    }
    auto file = config::read_properties_file(*bytes);
    if (!file) return invalid_config(fmt::format("{}: {}", command_.file, file.error().message));
    for (const std::string& warning : file->warnings)
      warnings_.push_back(fmt::format("{}: {}", command_.file, warning));
    return std::move(file->properties);
  }

  void add_warnings(const std::vector<std::string>& more) {
    warnings_.insert(warnings_.end(), more.begin(), more.end());
  }

  std::string printable(std::string_view message) const {
    return escape_controls(config::hide_provided_values(message, provided_));
  }

  const NodeConfiguration& command_;
  bool file_is_optional_ = false;
  std::vector<std::string> warnings_;  // from reading; they contain no provided value
  std::vector<config::ProvidedValue> provided_;
};

}  // namespace

Result<server::NodeOptions> read_node_options(const NodeConfiguration& configuration) {
  return NodeOptionsReader(configuration).read();
}

server::CheckedOptions check_node_configuration(const NodeConfiguration& configuration) {
  return NodeOptionsReader(configuration).check_with_sasl();
}

Result<config::TierOptions> read_tier_configuration(const NodeConfiguration& configuration,
                                                    std::vector<std::string>& warnings) {
  return NodeOptionsReader(configuration).read_tier(warnings);
}

bool wants_json_log(const NodeConfiguration& configuration) {
  return NodeOptionsReader(configuration).wants_json_log();
}

}  // namespace moldau::cmd
