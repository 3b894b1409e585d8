#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "base/json/json.h"
#include "cli/commands.h"
#include "cli/times.h"
#include "cli/watch.h"
#include "metadata/topic_names.h"
#include "operations/admin/active_controller.h"
#include "operations/admin/controller_reports.h"

namespace moldau::cli {
namespace {

struct Told {
  json::Value json;
  std::string text;
};

std::string text_of(const json::Value* value) {
  if (!value || value->is_null()) return "-";
  if (value->is_bool()) return value->get_bool() ? "yes" : "no";
  if (value->is_string()) return std::string(value->get_string());
  if (!value->is_array()) return json::serialize(*value);
  std::string out;
  for (const json::Value& each : value->get_array()) out += (out.empty() ? "" : ", ") + text_of(&each);
  return out.empty() ? "-" : out;
}
std::string text_of(const json::Value& object, std::string_view member) {
  return text_of(json::find(&object, member));
}

// "1h 2m", "3m 4s", "5.6s"
std::string known_duration(const json::Value* ms) {
  return ms && ms->is_int64() ? duration_text(ms->get_int64()) : "-";
}

// Gets a page if `at` is the admin port of the active controller. Otherwise the error is NOT_CONTROLLER and says why not.
Result<Told> get_from_active(Session& session, const io::Endpoint& at, const std::string& target,
                             Duration limit) {
  const auto not_active = [](std::string why) { return fail(ErrorCode::kNotController, std::move(why)); };
  const auto page = session.cluster.wire().get(at, target, limit);
  if (!page) return not_active(page.error().message);
  auto json = json::parse(page->body);
  const json::Value* error = json ? json::find(&*json, "error") : nullptr;
  if (!json || (page->status != 200 && !error))
    return not_active(fmt::format("{} is not a Moldau admin port (HTTP status {})", at.text(), page->status));
  if (page->status == 503) return not_active(fmt::format("{}: {}", at.text(), text_of(error)));
  if (error) return fail(ErrorCode::kUnknownTopicOrPartition, text_of(error));
  // The leader that a standby names may be dead, so it is not repeated here.
  if (const json::Value* active = json::find(&*json, "active"); active && *active == false)
    return not_active(fmt::format("{} is node {}, which is not the active controller", at.text(),
                                  text_of(*json, "node_id")));
  return Told{std::move(*json), page->body};
}

// Tries the given admin ports until one belongs to the active controller.
Result<Told> get_from_admin_ports(Session& session, const std::string& target) {
  std::vector<std::string> failures;
  std::vector<io::Endpoint> ports = session.admin;
  for (size_t i = 0; i < ports.size(); ++i) {
    const io::Endpoint at = ports[i];
    auto page = get_from_active(session, at, target, session.cluster.timeout());
    if (page) {
      // --watch asks this one first next time, and does not wait for a silent one again.
      std::erase(session.admin, at);
      session.admin.insert(session.admin.begin(), at);
    }
    if (page || page.error().code != ErrorCode::kNotController) return page;
    if (i >= session.admin.size()) continue;
    failures.push_back(page.error().message);
    session.cluster.add_other_addresses(at, ports);  // each may be another controller
  }
  return fail(
      ErrorCode::kNotController,
      fmt::format("no active controller was found: {}. Give --bootstrap-server, or list the admin ports of "
                  "all controllers in --admin",
                  fmt::join(failures, "; ")));
}

Result<ActiveController> find_through_brokers(Cluster& cluster) {
  TRY(cluster.metadata({}));  // for the current addresses of the brokers
  auto controller = find_active_controller(cluster);
  if (controller || controller.error().code == ErrorCode::kClusterAuthorizationFailed) return controller;
  return fail(ErrorCode::kNotController,
              "no active controller was found; check that a majority of the controllers runs, connected and "
              "with their metadata logs: " +
                  controller.error().message);
}

// Gets a page from this controller's admin port. If it cannot be reached, the error is NOT_CONTROLLER and says what to set.
Result<Told> get_from_controller(Session& session, const ActiveController& controller,
                                 const std::string& target) {
  const AdminPort admin = find_admin_port(session.cluster, controller);
  std::string why = admin.setting == "none" ? "it is turned off" : "its address is unknown";
  for (const io::Endpoint& at : admin.candidates) {
    auto page = get_from_active(session, at, target, session.cluster.short_timeout());
    if (!page && page.error().code != ErrorCode::kNotController) return page;
    if (page && (!json::find(&page->json, "node_id") ||
                 text_of(page->json, "node_id") == std::to_string(controller.id)))
      return page;
    why = page ? fmt::format("{} belongs to another node", at.text()) : page.error().message;
  }
  return fail(
      ErrorCode::kNotController,
      fmt::format(
          "cannot read the admin port of active controller {0} ({1}). By default that port accepts only "
          "local "
          "connections: set moldau.admin.listener=0.0.0.0:{2} on the controllers and restart them, or give "
          "a reachable address with --admin (on that controller's host, --admin 127.0.0.1:{2})",
          controller.id, why, admin.candidates.empty() ? 9404 : admin.candidates.front().port));
}

// ---- status

Table counts_table(const json::Value& status, std::string_view member) {
  Table table{
      std::string(member), {std::string(member.substr(0, member.size() - 1)) + "_state", "count"}, {}};
  if (const json::Value* counts = json::find(&status, member); counts && counts->is_object())
    for (const auto& [name, value] : counts->get_object())
      table.rows.push_back({std::string_view(name), json::as_integer<int64_t>(&value)});
  return table;
}

std::string subject_of(const json::Value& operation) {
  const json::Value* topic = json::find(&operation, "topic");
  if (topic && json::find(&operation, "partition"))
    return text_of(topic) + "-" + text_of(operation, "partition");
  if (topic) return text_of(topic);
  return json::find(&operation, "broker") ? "broker " + text_of(operation, "broker") : "-";
}

std::string progress_of(const json::Value& operation) {
  const json::Value* progress = json::find(&operation, "progress");
  if (!progress) return "-";
  const std::string of = text_of(*progress, "of");
  return text_of(*progress, "done") + (of == "-" ? "" : "/" + of) + " " + text_of(*progress, "unit");
}

void print_status(Session& session, const json::Value& status) {
  const auto counted = [&](std::string_view object, std::string_view member) {
    const json::Value* in = json::find(&status, object);
    return in ? text_of(*in, member) : "-";
  };
  const auto placeholders =
      json::as_integer<int64_t>(json::find(json::find(&status, "vacancies"), "vacancies"));
  Description d;
  d.fields = {{"active_controller", text_of(status, "node_id")},
              {"epoch", text_of(status, "epoch")},
              {"active_for", known_duration(json::find(&status, "active_ms"))},
              {"log_end_offset", text_of(status, "log_end_offset")},
              {"committed_up_to", text_of(status, "committed_end_offset")},
              {"active_brokers", counted("brokers", "active")},
              {"fenced_brokers", counted("brokers", "fenced")},
              {"brokers_in_controlled_shutdown", counted("brokers", "in_controlled_shutdown")},
              {"placeholders", placeholders ? placeholders_cell(*placeholders) : Cell()},
              {"partitions_with_placeholders", counted("vacancies", "partitions")},
              {"placeholders_filled", counted("vacancies", "filled")},
              {"replicas_catching_up_in_them", counted("vacancies", "catching_up")},
              {"refused_transitions", counted("refused_transitions", "count")},
              {"detected_crashes", counted("detected_crashes", "count")},
              {"healing", counted("healing", "state")}};
  for (const json::Value& cause : json::elements(json::find(json::find(&status, "healing"), "waits_for")))
    d.fields.push_back({"healing_waits", text_of(&cause)});
  for (const json::Value& broker : json::elements(json::find(&status, "degraded_brokers")))
    d.fields.push_back({"degraded", "broker " + text_of(broker, "broker") + ", for " +
                                        known_duration(json::find(&broker, "for_ms")) + ": " +
                                        text_of(broker, "cause")});
  for (const json::Value& broker : json::elements(json::find(&status, "demoted_brokers")))
    d.fields.push_back({"demoted", "broker " + text_of(&broker)});
  d.tables = {counts_table(status, "partitions"), counts_table(status, "replicas")};
  Table running{"operations", {"operation", "of", "step", "progress", "runs", "left", "waits_for"}, {}};
  for (const json::Value& o : json::elements(json::find(&status, "operations")))
    running.rows.push_back({text_of(o, "operation"), subject_of(o),
                            text_of(o, json::find(&o, "reason") ? "reason" : "step"), progress_of(o),
                            known_duration(json::find(&o, "running_ms")),
                            known_duration(json::find(&o, "eta_ms")), text_of(o, "waits_for")});
  d.tables.push_back(std::move(running));
  print(session.out, session.format, d);
}

// The part of the status that the Kafka protocol provides, under the same names.
void print_partial_status(Session& session, const ActiveController& controller) {
  const std::vector<Description::Field> for_people = {{"active_controller", controller.id},
                                                      {"epoch", controller.epoch},
                                                      {"log_end_offset", controller.log_end_offset},
                                                      {"committed_up_to", controller.committed_end_offset}};
  const std::vector<Description::Field> for_programs = {
      {"active", true},
      {"node_id", controller.id},
      {"leader", controller.id},
      {"epoch", controller.epoch},
      {"log_end_offset", controller.log_end_offset},
      {"committed_end_offset", controller.committed_end_offset},
      {"partial", true}};
  print(session.out, session.format,
        Description{session.format == Format::kJson ? for_programs : for_people, {}});
}

Status show_status(Session& session) {
  std::optional<ActiveController> controller;
  if (session.admin.empty()) {
    TRY_ASSIGN(controller, find_through_brokers(session.cluster));
  }
  auto told = controller ? get_from_controller(session, *controller, "/controller")
                         : get_from_admin_ports(session, "/controller");
  if (!told && !controller) return std::unexpected(told.error());
  if (!told)
    if (const auto report = request_controller_status(session.cluster))
      told = Told{*report, json::serialize(*report) + "\n"};
  if (!told) {
    // The controller may have stopped since it was found.
    TRY_ASSIGN(const ActiveController confirmed, find_through_brokers(session.cluster));
    if (confirmed.id != controller->id) return show_status(session);
    print_partial_status(session, confirmed);
    session.warn("states and operations are missing: " + told.error().message);
  } else if (session.format == Format::kJson) {
    session.out << told->text;
  } else {
    print_status(session, told->json);
  }
  return {};
}

// ---- partition

bool is_placeholder_id(const json::Value* id) {
  return json::as_integer<int64_t>(id).value_or(0) < 0;
}

std::string shape_replicas_text(const json::Value* shape, std::string_view list) {
  std::vector<std::string> names;
  for (const json::Value& id : json::elements(json::find(shape, list)))
    names.push_back(is_placeholder_id(&id) ? "placeholder" : text_of(&id));
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string shape_text(const json::Value* shape) {
  if (!shape) return "-";
  std::string out = fmt::format("leader {} epoch {} replicas {} isr {}", text_of(*shape, "leader"),
                                text_of(*shape, "leader_epoch"), shape_replicas_text(shape, "replicas"),
                                text_of(*shape, "isr"));
  for (const std::string_view list : {"adding", "removing"})
    if (json::find(shape, list)) out += fmt::format(" {} {}", list, shape_replicas_text(shape, list));
  return out;
}

// `as_report` gets the same page through a broker, for when the admin port cannot be reached.
Result<Told> get_page(Session& session, const std::string& target,
                      const std::function<Result<json::Value>(Cluster&)>& as_report) {
  if (!session.admin.empty()) return get_from_admin_ports(session, target);
  TRY_ASSIGN(const ActiveController controller, find_through_brokers(session.cluster));
  auto page = get_from_controller(session, controller, target);
  if (page || page.error().code != ErrorCode::kNotController) return page;
  auto report = as_report(session.cluster);
  if (report) return Told{*report, json::serialize(*report)};
  if (report.error().code == ErrorCode::kUnsupportedVersion) return page;
  return std::unexpected(report.error());
}

// What the election of a leaderless partition waits for; empty if the partition has a leader or was deleted.
std::vector<std::string> awaited_by_election(Session& session, const json::Value& history) {
  const json::Value* now = json::find(&history, "now");
  if (!now || json::as_integer<int64_t>(json::find(now, "leader")).value_or(-1) >= 0) return {};
  std::vector<std::string> awaited;
  if (const auto status = get_page(session, "/controller", request_controller_status))
    for (const json::Value& operation : json::elements(json::find(&status->json, "operations")))
      if (text_of(operation, "operation") == "election from log ends" &&
          subject_of(operation) == subject_of(history))
        for (const json::Value& each : json::elements(json::find(&operation, "waits_for")))
          awaited.push_back(text_of(&each));
  if (!awaited.empty()) return awaited;
  // The status lists only elections that compare logs, and only the first thousand.
  std::vector<std::string> brokers;
  for (const json::Value& id :
       json::elements(json::find(now, text_of(*now, "isr") == "-" ? "replicas" : "isr")))
    if (json::as_integer<int64_t>(&id).value_or(-1) >= 0) brokers.push_back(text_of(&id));
  return {fmt::format("broker {} to be active with all committed records", fmt::join(brokers, " or "))};
}

// "A -> B -> C", or "A" if the state has not changed.
std::string states_text(const json::Value& object) {
  std::vector<std::string> states;
  for (const json::Value& state : json::elements(json::find(&object, "states")))
    if (states.empty() || states.back() != text_of(&state)) states.push_back(text_of(&state));
  return fmt::format("{}", fmt::join(states, " -> "));
}

void add_history_tables(const json::Value& history, Description& d) {
  Table partition{"transitions", {"at", "offset", "cause", "broker", "states", "record", "after"}, {}};
  Table replicas{"replica_transitions", {"offset", "cause", "replica", "states"}, {}};
  Table steps{"reassignment_steps", {"offset", "step", "replicas", "leader", "isr", "action"}, {}};
  for (const json::Value& t : json::elements(json::find(&history, "transitions"))) {
    const std::string offset = text_of(t, "offset");
    const std::string cause = text_of(t, "cause") + (json::find(&t, "crashed") ? " (crash)" : "");
    partition.rows.push_back({time_text(json::as_integer<int64_t>(json::find(&t, "at_ms")).value_or(0)),
                              offset, cause, text_of(t, "broker"), states_text(t), text_of(t, "record"),
                              shape_text(json::find(&t, "after"))});
    for (const json::Value& r : json::elements(json::find(&t, "replica_transitions")))
      replicas.rows.push_back({offset, cause, text_of(r, "broker"), states_text(r)});
    for (const json::Value& s : json::elements(json::find(&t, "reassignment_steps")))
      steps.rows.push_back({offset, text_of(s, "step"), text_of(s, "replicas"), text_of(s, "leader"),
                            text_of(s, "isr"), text_of(s, "action")});
  }
  d.tables.push_back(std::move(partition));
  if (!replicas.rows.empty()) d.tables.push_back(std::move(replicas));
  if (!steps.rows.empty()) d.tables.push_back(std::move(steps));
}

Status show_partition(Session& session, const std::string& topic, int32_t partition) {
  TRY(validate_topic_name(topic));  // it goes into the URL as it is
  const auto as_report = [&](Cluster& cluster) {
    return request_partition_history(cluster, topic, partition);
  };
  TRY_ASSIGN(const Told told,
             get_page(session, fmt::format("/controller/partition?topic={}&partition={}", topic, partition),
                      as_report));
  const std::vector<std::string> awaited = awaited_by_election(session, told.json);
  if (session.format == Format::kJson) {
    json::Value history = told.json;
    if (!awaited.empty()) history.get_object()["waits_for"] = json::array_of(awaited);
    session.out << json::serialize(std::move(history)) << '\n';
    return {};
  }
  Description d;
  d.fields = {{"partition", fmt::format("{}-{}", topic, partition)},
              {"state", text_of(told.json, "state")},
              {"now", shape_text(json::find(&told.json, "now"))}};
  if (!awaited.empty()) d.fields.push_back({"waits_for", fmt::format("{}", fmt::join(awaited, "; "))});
  Table replicas{"replicas", {"broker", "state"}, {}};
  for (const json::Value& r : json::elements(json::find(&told.json, "replicas")))
    replicas.rows.push_back({text_of(r, "broker"), is_placeholder_id(json::find(&r, "broker"))
                                                       ? "placeholder"
                                                       : text_of(r, "state")});
  d.tables = {std::move(replicas)};
  add_history_tables(told.json, d);
  print(session.out, session.format, d);
  return {};
}

}  // namespace

void add_controller_actions(CommandLine& line) {
  auto watched = std::make_shared<std::shared_ptr<WatchOptions>>();
  *watched = add_watch_options(line.add_admin(
      "status", "show the active controller, counts of partition and replica states, and running operations",
      [watched](Session& s) { return watch(s, **watched, [&s] { return show_status(s); }); }));
  auto topic = std::make_shared<std::string>();
  auto partition = std::make_shared<int32_t>(0);
  CLI::App& shown = line.add_admin(
      "partition", "show the recent changes of a partition and its replicas, with their causes",
      [topic, partition](Session& s) { return show_partition(s, *topic, *partition); });
  shown.add_option("TOPIC", *topic, "the topic name")->required();
  shown.add_option("PARTITION", *partition, "the partition number")
      ->required()
      ->check(CLI::NonNegativeNumber);
}

}  // namespace moldau::cli
