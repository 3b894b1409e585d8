#include "cli/context/context_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text_decoder.h"
#include "config/properties.h"
#include "config/suggestion.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

constexpr std::string_view kCurrentKey = "current", kBootstrapKey = "bootstrap.servers", kAdminKey = "admin";
constexpr std::string_view kCommandConfigKey = "command.config", kSchemaRegistryKey = "schema.registry.url";
constexpr size_t kMaxContexts = 1000;

bool is_comment(std::string_view line) {
  line = config::trim(line);
  return line.starts_with('#') || line.starts_with(';') || line.starts_with('!');
}

std::vector<std::string> split_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(text.substr(end).starts_with("\r\n") ? end + 2 : std::min(end + 1, text.size()));
  }
  return lines;
}

// Reads lines [begin, end) as properties. Messages have the line numbers of the whole file.
Result<config::Properties> read_settings(const std::vector<std::string>& lines, size_t begin, size_t end) {
  std::string text(begin, '\n');
  for (size_t i = begin; i < end; ++i) text += is_comment(lines[i]) ? "\n" : lines[i] + "\n";
  TRY_ASSIGN(config::PropertiesFile file, config::read_properties_file(text));
  // Two values for one key would leave it open which cluster a command changes.
  if (!file.warnings.empty())
    return invalid_config(file.warnings.front().substr(0, file.warnings.front().find(". ")));
  for (auto& [key, value] : file.properties)
    if (value.size() >= 2 && value.front() == value.back() && (value.front() == '"' || value.front() == '\''))
      value = value.substr(1, value.size() - 2);
  return std::move(file.properties);
}

Status check_context_name(std::string_view name) {
  const auto is_legal = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  if (name == kNoContext) return invalid_config("the name `none` is reserved: it selects no context");
  if (name.empty() || name.starts_with('-') || !std::ranges::all_of(name, is_legal))
    return invalid_config(fmt::format(
        "'{}' is not a valid context name: use ASCII letters, digits, '.', '_' and '-', and no '-' first",
        name));
  return {};
}

Result<Context> read_context(const std::vector<std::string>& lines, size_t header, size_t end) {
  const std::string_view title = config::trim(lines[header]);
  const size_t close = title.find(']');
  if (close == title.npos || (close + 1 < title.size() && !is_comment(title.substr(close + 1))))
    return invalid_config(fmt::format("line {}: a section header must be [NAME]", header + 1));
  Context context{std::string(config::trim(title.substr(1, close - 1)))};
  TRY(check_context_name(context.name));
  TRY_ASSIGN(const config::Properties settings, read_settings(lines, header + 1, end));
  for (const auto& [key, value] : settings) {
    if (key == kBootstrapKey)
      context.bootstrap_servers = value;
    else if (key == kAdminKey)
      context.admin = value;
    else if (key == kCommandConfigKey)
      context.command_config = value;
    else if (key == kSchemaRegistryKey)
      context.schema_registry = value;
    else if (key == kCurrentKey)
      return invalid_config(
          fmt::format("[{}]: the key {} belongs above the first section", context.name, key));
    else
      return invalid_config(fmt::format("[{}]: unknown key '{}'; a context has {}, {}, {} and {}",
                                        context.name, key, kBootstrapKey, kAdminKey, kCommandConfigKey,
                                        kSchemaRegistryKey));
  }
  if (context.bootstrap_servers.empty())
    return invalid_config(fmt::format("[{}]: {} is missing", context.name, kBootstrapKey));
  return context;
}

}  // namespace

Result<ContextFile> ContextFile::parse(std::string_view bytes) {
  TRY_ASSIGN(const std::string text, decode_text(bytes));
  const std::vector<std::string> lines = split_lines(text);
  std::vector<size_t> starts, headers;  // a section starts at the comments right above its header
  for (size_t i = 0; i < lines.size(); ++i) {
    if (!config::trim(lines[i]).starts_with('[')) continue;
    size_t start = i;
    while (start > 0 && is_comment(lines[start - 1])) --start;
    starts.push_back(start);
    headers.push_back(i);
  }
  if (headers.size() > kMaxContexts)
    return invalid_config(fmt::format("more than {} contexts", kMaxContexts));
  starts.push_back(lines.size());

  ContextFile file;
  TRY_ASSIGN(const config::Properties top, read_settings(lines, 0, starts.front()));
  for (const auto& [key, value] : top) {
    if (key != kCurrentKey)
      return invalid_config(fmt::format(
          "unknown key '{}' above the first section; only {} belongs there, and a context starts with [NAME]",
          key, kCurrentKey));
    if (value != kNoContext) file.current_ = value;
  }
  for (size_t i = 0; i < starts.front(); ++i)
    if (is_comment(lines[i])) file.comments_ += lines[i] + "\n";
  for (size_t s = 0; s < headers.size(); ++s) {
    Section section;
    TRY_ASSIGN(section.context, read_context(lines, headers[s], starts[s + 1]));
    if (file.find(section.context.name))
      return invalid_config(
          fmt::format("line {}: context {} is defined twice", headers[s] + 1, section.context.name));
    size_t end = starts[s + 1];
    while (config::trim(lines[end - 1]).empty()) --end;
    for (size_t i = starts[s]; i < end; ++i) section.text += lines[i] + "\n";
    file.sections_.push_back(std::move(section));
  }
  return file;
}

std::string ContextFile::text() const {
  std::string text = comments_;
  if (!current_.empty()) text += fmt::format("{}={}\n", kCurrentKey, current_);
  for (const Section& section : sections_) text += (text.empty() ? "" : "\n") + section.text;
  return text;
}

std::vector<Context> ContextFile::contexts() const {
  std::vector<Context> all;
  all.reserve(sections_.size());
  for (const Section& section : sections_) all.push_back(section.context);
  return all;
}

Result<Context> ContextFile::find(std::string_view name) const {
  for (const Section& section : sections_)
    if (section.context.name == name) return section.context;
  config::Words known;
  for (const Section& section : sections_) known.emplace_back(section.context.name);
  return invalid_config(fmt::format("context '{}' does not exist; `moldau context list` lists them{}", name,
                                    config::did_you_mean(name, known)));
}

Status ContextFile::add(const Context& context) {
  if (const Status valid = check_context_name(context.name); !valid)
    return invalid_request(valid.error().message);
  if (find(context.name))
    return invalid_config(fmt::format(
        "context {0} already exists; to replace it, first run `moldau context remove {0}`", context.name));
  std::string section = fmt::format("[{}]\n{}={}\n", context.name, kBootstrapKey, context.bootstrap_servers);
  if (!context.admin.empty()) section += fmt::format("{}={}\n", kAdminKey, context.admin);
  if (context.command_config.find_first_of("\\\r\n") != std::string::npos)
    return invalid_request("the path of --command-config may contain no backslash or line break");
  if (!context.command_config.empty())
    section += fmt::format("{}={}\n", kCommandConfigKey, context.command_config);
  if (!context.schema_registry.empty())
    section += fmt::format("{}={}\n", kSchemaRegistryKey, context.schema_registry);
  sections_.push_back({context, std::move(section)});
  return {};
}

Status ContextFile::use(std::string_view name) {
  if (name != kNoContext) TRY(find(name));
  current_ = name == kNoContext ? std::string_view() : name;
  return {};
}

Status ContextFile::remove(std::string_view name) {
  TRY(find(name));
  if (current_ == name) current_.clear();
  std::erase_if(sections_, [name](const Section& section) { return section.context.name == name; });
  return {};
}

}  // namespace moldau::cli
