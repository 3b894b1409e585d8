#include "cli/quota/quota_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <ostream>

#include "cli/command_line.h"
#include "cli/usage/sizes.h"
#include "config/suggestion.h"
#include "io/ip_address.h"
#include "operations/access/quotas.h"
#include "operations/access/unmatched.h"
#include "operations/admin/assignments.h"
#include "security/quota/client_quota.h"

namespace moldau::cli {
namespace {

constexpr std::array<std::string_view, 3> kEntityTypes = {kQuotaUser, kQuotaClientId, kQuotaIp};

struct QuotaOptions {
  QuotaEntity entity;
  std::vector<std::string> arguments;
  bool dry_run = false;
};

Status require_entity(const QuotaEntity& entity) {
  if (!entity.empty()) return {};
  return invalid_request("give --user, --client-id or --ip");
}

Status check_key(const QuotaEntity& entity, std::string_view key) {
  std::span<const std::string_view> keys = quota::kQuotaKeys;
  if (entity.contains(kQuotaIp)) keys = {&quota::kConnectionRateKey, 1};
  if (std::ranges::find(keys, key) != keys.end()) return {};
  return invalid_request(fmt::format("{} is not a quota of {}; use {}{}", key, entity_text(entity),
                                     fmt::join(keys, ", "),
                                     config::did_you_mean(key, config::Words(keys.begin(), keys.end()))));
}

Table quota_table() {
  return {"quotas", {"user", "client_id", "ip", "quota", "value"}, {}};
}

void add_quota_row(Table& table, const QuotaEntity& entity, std::string_view key, double value) {
  std::vector<Cell>& row = table.rows.emplace_back();
  for (const std::string_view type : kEntityTypes) {
    const auto part = entity.find(type);
    row.push_back(part == entity.end() ? Cell()
                  : part->second       ? Cell(*part->second)
                                       : Cell(kDefaultQuotaName));
  }
  row.emplace_back(key);
  row.emplace_back(value == std::floor(value) ? fmt::format("{:.0f}", value) : fmt::format("{}", value));
}

Status list_quotas(Session& session, const QuotaOptions& options) {
  TRY_ASSIGN(const StoredQuotas stored, read_quotas(session.cluster, options.entity));
  Table table = quota_table();
  for (const auto& [entity, values] : stored)
    for (const auto& [key, value] : values) add_quota_row(table, entity, key, value);
  print(session.out, session.format, table);
  return {};
}

void describe_address(Table& table, const StoredQuotas& stored, const std::string& address) {
  const StoredQuotas::value_type* chosen = nullptr;
  const auto bytes = io::address_bytes(address);
  for (const auto& entry : stored) {  // the default comes first
    const auto ip = entry.first.find(kQuotaIp);
    if (ip == entry.first.end()) continue;
    if (!ip->second || *ip->second == address || (bytes && io::address_bytes(*ip->second) == bytes))
      chosen = &entry;
  }
  if (!chosen) return;
  for (const auto& [key, value] : chosen->second) add_quota_row(table, chosen->first, key, value);
}

void describe_client(Table& table, const StoredQuotas& stored, quota::ClientName client) {
  for (const std::string_view key : quota::kQuotaKeys) {
    quota::Rules rules;
    for (const auto& [entity, values] : stored)
      if (const auto value = values.find(key); value != values.end()) rules.add(entity, value->second);
    if (const auto* rule = rules.find(client)) add_quota_row(table, rule->entity, key, rule->limit);
  }
}

Status describe_quotas(Session& session, const QuotaOptions& options) {
  TRY(require_entity(options.entity));
  TRY_ASSIGN(const StoredQuotas stored, read_quotas(session.cluster, {}));
  const auto name = [&](std::string_view type, const std::string& otherwise) {
    const auto part = options.entity.find(type);
    return part == options.entity.end() ? otherwise : part->second.value_or(otherwise);
  };
  Table table = quota_table();
  if (options.entity.contains(kQuotaIp))
    describe_address(table, stored, name(kQuotaIp, ""));
  else
    describe_client(table, stored, {name(kQuotaUser, "ANONYMOUS"), name(kQuotaClientId, "")});
  print(session.out, session.format, table);
  return {};
}

Status alter_quotas(Session& session, const QuotaOptions& options, const QuotaOperations& changes) {
  const std::string entity = entity_text(options.entity);
  TRY(change_quotas(session.cluster, {options.entity, changes, options.dry_run}, entity));
  Table table = quota_table();
  for (const auto& change : changes) {
    add_quota_row(table, options.entity, change.key, change.value);
    if (change.remove) table.rows.back().back() = Cell();
    if (session.format == Format::kJson) continue;
    session.out << fmt::format("{} of {} {} {}.\n", change.key, entity, options.dry_run ? "can be" : "is",
                               change.remove ? "deleted" : fmt::format("set to {}", change.value));
  }
  if (session.format == Format::kJson) print(session.out, session.format, table);
  if (options.dry_run) session.note_dry_run();
  return {};
}

Status set_quotas(Session& session, const QuotaOptions& options) {
  TRY(require_entity(options.entity));
  QuotaOperations changes;
  for (const std::string& argument : options.arguments) {
    TRY_ASSIGN(const auto pair, split_pair("the quota", argument));
    const auto [key, text] = pair;
    TRY_ASSIGN(const double value, parse_quota(options.entity, key, text));
    changes.push_back({key, value, false});
  }
  for (const std::string& warning : quota_warnings(options.entity)) session.warn(warning);
  return alter_quotas(session, options, changes);
}

Status delete_quotas(Session& session, const QuotaOptions& options) {
  TRY(require_entity(options.entity));
  await_current_metadata(
      session.cluster);  // this broker may not know yet what a `quota set` has just written
  TRY_ASSIGN(StoredQuotas stored, read_quotas(session.cluster, options.entity));
  const auto& values = stored[options.entity];
  for (const std::string& key : options.arguments) {
    TRY(check_key(options.entity, key));
    if (!values.contains(key))
      return invalid_request(fmt::format("{} has no {}", entity_text(options.entity), key));
  }
  if (values.empty()) return invalid_request(fmt::format("{} has no quota", entity_text(options.entity)));
  QuotaOperations changes;
  for (const auto& [key, value] : values) {
    if (options.arguments.empty() || std::ranges::count(options.arguments, key) > 0)
      changes.push_back({key, 0, true});
  }
  return alter_quotas(session, options, changes);
}

void add_entity_options(CLI::App& app, QuotaEntity& entity, bool with_defaults) {
  constexpr std::array<std::string_view, 3> kNouns = {"user", "client id", "IP address"};
  for (size_t i = 0; i < kEntityTypes.size(); ++i) {
    const std::string type(kEntityTypes.at(i));
    CLI::Option* named = app.add_option_function<std::string>(
        "--" + type, [&entity, type](const std::string& name) { entity[type] = name; },
        fmt::format("this {}", kNouns.at(i)));
    if (!with_defaults) continue;
    app.add_flag_callback(
           "--default-" + type, [&entity, type] { entity[type] = std::nullopt; },
           fmt::format("each {} without a quota of its own", kNouns.at(i)))
        ->excludes(named);
  }
}

Status check_entity(const QuotaEntity& entity) {
  if (entity.contains(kQuotaIp) && entity.size() > 1)
    return invalid_request("an IP address cannot be combined with a user or a client id");
  return {};
}

void add_quota_actions(CommandLine& line) {
  const auto options = std::make_shared<QuotaOptions>();
  const auto add = [&](const std::string& action, const std::string& description,
                       Status (*run)(Session&, const QuotaOptions&)) -> CLI::App& {
    CLI::App& app = line.add(action, description, [options, run](Session& session) -> Status {
      TRY(check_entity(options->entity));
      return run(session, *options);
    });
    add_entity_options(app, options->entity, run != describe_quotas);
    return app;
  };
  add("list", "list the quotas that are set; the options filter the list", list_quotas);
  add("describe", "show the quotas that apply to a client, and where they are set", describe_quotas);
  CLI::App& set = add("set", "set quotas", set_quotas);
  set.add_option("KEY=VALUE", options->arguments,
                 fmt::format("{}; for an IP address {}", fmt::join(quota::kQuotaKeys, ", "),
                             quota::kConnectionRateKey))
      ->required();
  CLI::App& remove = add("delete", "delete quotas", delete_quotas);
  remove.add_option("KEY", options->arguments, "the quotas to delete; default: all of the entity");
  for (CLI::App* app : {&set, &remove})
    app->add_flag("--dry-run", options->dry_run, "validate the request and change nothing");
}

}  // namespace

std::string entity_text(const QuotaEntity& entity) {
  std::vector<std::string> parts;
  for (const std::string_view type : kEntityTypes) {
    const auto part = entity.find(type);
    if (part == entity.end()) continue;
    parts.push_back(part->second ? fmt::format("{} {}", type, Cell(*part->second).text)
                                 : fmt::format("the default {}", type));
  }
  return fmt::format("{}", fmt::join(parts, " with "));
}

Result<double> parse_quota(const QuotaEntity& entity, std::string_view key, std::string_view text) {
  TRY(check_key(entity, key));
  double value = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size())
    value = key.ends_with("_byte_rate") ? static_cast<double>(parse_size(text).value_or(0)) : 0;
  if (!std::isfinite(value) || value <= 0)
    return invalid_request(fmt::format("{}={}: the value must be a number greater than 0", key, text));
  return value;
}

ClientCommand quota_command() {
  return {"quota", "list, set and delete the quotas of users, client ids and IP addresses",
          add_quota_actions};
}

}  // namespace moldau::cli
