#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/ascii.h"
#include "cli/command_line.h"
#include "cli/playground/actions.h"
#include "cli/playground/fault_file.h"
#include "metadata/topic_names.h"
#include "ports/request_names.h"
#include "protocol/api_info.h"

namespace moldau::cli::playground {
namespace {

using ports::FaultRule;
using RuleKind = FaultRule::Kind;

struct RuleOptions {
  std::string api, error, topic, group, client_id;
  double delay_s = 0;
  int64_t count = 1;
  bool always = false;
};

const char* action_of(RuleKind kind) {
  constexpr std::array kNames{"fail", "delay", "drop-response"};
  return kNames.at(std::to_underlying(kind));
}

Result<const protocol::ApiInfo*> find_client_api(const std::string& name) {
  const protocol::ApiInfo* api = protocol::find_api(name);
  if (!api || !api->request)
    return invalid_request(
        fmt::format("{} is no API. Name one as Kafka does, such as Produce, Fetch or "
                    "OffsetCommit; docs/reference/apis.md lists them",
                    name));
  if (!api->on_broker || api->cluster_action || api->name.starts_with("Sasl"))
    return invalid_request(
        fmt::format("no rule applies to {}, nor to other requests of a login or between nodes", api->name));
  return api;
}

Result<ErrorCode> find_error(const std::string& text) {
  if (equal_ignoring_case(text, "NOT_LEADER_FOR_PARTITION"))
    return ErrorCode::kNotLeaderOrFollower;  // as librdkafka names it
  constexpr int16_t kAboveAllCodes = 1000;
  for (int16_t number = -1; number < kAboveAllCodes; ++number) {
    const ErrorCode code{number};
    const bool is_error = number == -1 || (number > 0 && error_name(code) != error_name(ErrorCode{-1}));
    if (is_error && (text == std::to_string(number) || equal_ignoring_case(text, error_name(code))))
      return code;
  }
  return invalid_request(
      fmt::format("{} is no error of Kafka. Give a name such as NOT_ENOUGH_REPLICAS, or its number", text));
}

Status check_subject(const protocol::ApiInfo& api, const RuleOptions& options) {
  // The requests of a share session, and heartbeats, name a topic only when something has changed.
  const bool names_topics = ports::can_name_topics(*api.request) && !api.name.starts_with("Share") &&
                            !api.name.ends_with("Heartbeat");
  const auto unnamed = [&](std::string_view what) {
    return invalid_request(
        fmt::format("a rule for {0} cannot have --{1}, because these requests do not "
                    "name their {1}. Use --client-id",
                    api.name, what));
  };
  if (!options.topic.empty() && !names_topics) return unnamed("topic");
  if (!options.group.empty() && !ports::can_name_groups(*api.request)) return unnamed("group");
  if (options.topic.empty()) return {};
  const Status legal = validate_topic_name(options.topic);
  return legal ? Status() : invalid_request("--topic: " + legal.error().message);
}

Result<FaultRule> make_rule(RuleKind kind, const RuleOptions& options) {
  TRY_ASSIGN(const protocol::ApiInfo* api, find_client_api(options.api));
  TRY(check_subject(*api, options));
  FaultRule rule{.kind = kind,
                 .api = api->key,
                 .delay_ms = to_ms(from_seconds(options.delay_s)),
                 .count = options.always ? FaultRule::kAlways : options.count};
  if (kind == RuleKind::kFail) {
    TRY_ASSIGN(rule.error, find_error(options.error));
  }
  options.topic.copy(rule.topic.data(), FaultRule::kMaxNameBytes);
  options.group.copy(rule.group.data(), FaultRule::kMaxNameBytes);
  options.client_id.copy(rule.client_id.data(), FaultRule::kMaxNameBytes);
  return rule;
}

std::vector<Cell> rule_row(size_t id, const ports::FaultTable::Entry& entry) {
  const FaultRule& rule = entry.rule;
  const auto name = [](const FaultRule::Name& text) {
    return text.front() == 0 ? Cell() : Cell(text.data());
  };
  return {static_cast<int64_t>(id),
          action_of(rule.kind),
          protocol::api_info(rule.api).name,
          rule.kind == RuleKind::kFail ? Cell(error_name(rule.error)) : Cell(),
          rule.kind == RuleKind::kDelay ? Cell(rule.delay_ms) : Cell(),
          name(rule.topic),
          name(rule.group),
          name(rule.client_id),
          rule.count == FaultRule::kAlways ? Cell() : Cell(rule.count),
          entry.fired.load(),
          entry.is_active()};
}

// `only` is an id, or 0 for all rules.
Status show_rules(const Running& running, size_t only, bool clears) {
  TRY_ASSIGN(ports::FaultTable* const table, map_fault_file(running.folder));
  const auto entries = table->entries();
  if (only > entries.size()) return invalid_request(fmt::format("there is no rule {}", only));
  Table rules{
      "rules",
      {"id", "action", "api", "error", "delay_ms", "topic", "group", "client_id", "count", "fired", "active"},
      {}};
  for (size_t id = std::max<size_t>(only, 1); id <= (only > 0 ? only : entries.size()); ++id) {
    if (clears) entries[id - 1].is_cleared = true;
    rules.rows.push_back(rule_row(id, entries[id - 1]));
  }
  print(running.out, running.format, rules);
  return {};
}

void add_rule_action(const AddAction& add, RuleKind kind, const char* description) {
  const auto options = std::make_shared<RuleOptions>();
  CLI::App& app = add(action_of(kind), description, [kind, options](const Running& running) -> Status {
    TRY_ASSIGN(const FaultRule rule, make_rule(kind, *options));
    TRY_ASSIGN(const size_t id, add_fault_rule(running.folder, rule));
    return show_rules(running, id, false);
  });
  app.add_option("API", options->api, "the kind of request, such as Produce, Fetch or OffsetCommit")
      ->required();
  if (kind == RuleKind::kFail)
    app.add_option("ERROR", options->error, "Kafka's name or number of the error")->required();
  if (kind == RuleKind::kDelay)
    add_seconds_option(app, "TIME", options->delay_s, 0.001, "the delay in seconds")
        ->required()
        ->default_str("");
  CLI::Option* count = app.add_option("--count", options->count, "how many requests, on all nodes together")
                           ->check(CLI::Range(int64_t{1}, int64_t{INT32_MAX}).description(""))
                           ->capture_default_str();
  app.add_flag("--always", options->always, "every request, until the rule is cleared")->excludes(count);
  const auto fits = [](const std::string& name) {
    return name.empty() || name.size() > FaultRule::kMaxNameBytes
               ? fmt::format("must have 1 to {} bytes", FaultRule::kMaxNameBytes)
               : "";
  };
  app.add_option("--topic", options->topic, "only requests for this topic")->check(fits);
  app.add_option("--group", options->group, "only requests for this group")->check(fits);
  app.add_option("--client-id", options->client_id, "only requests of clients with this client.id")
      ->check(fits);
}

void add_list_action(const AddAction& add, const char* name, const char* description, bool clears) {
  const auto id = std::make_shared<int>(0);
  add(name, description,
      [id, clears](const Running& running) { return show_rules(running, static_cast<size_t>(*id), clears); })
      .add_option("ID", *id, "only this rule")
      ->check(CLI::Range(1, static_cast<int>(ports::FaultTable::kMaxRules)).description(""));
}

}  // namespace

void add_rule_actions(const AddAction& add) {
  add_rule_action(add, RuleKind::kFail, "fail the next requests of an API with an error");
  add_rule_action(add, RuleKind::kDelay, "delay the next requests of an API");
  add_rule_action(add, RuleKind::kDropResponse,
                  "carry the next requests of an API out, and close the connection instead of responding");
  add_list_action(add, "faults", "list those rules, and how often each has fired", false);
  add_list_action(add, "clear-faults", "turn those rules off", true);
}

}  // namespace moldau::cli::playground
