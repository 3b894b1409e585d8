#include "cli/mirror/mirror_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/command_line.h"
#include "cli/mirror/mirror_checks.h"
#include "cli/mirror/mirror_ending.h"
#include "cli/mirror/mirror_views.h"
#include "operations/admin/feature_levels.h"

namespace moldau::cli {
namespace {

struct MirrorSetup {
  std::string name;
  std::map<std::string_view, std::vector<std::string>>
      settings;  // each has at most one value, which may be empty
  std::vector<std::string> configs;
  int64_t throttle = 0;
  bool no_throttle = false;
};

Result<config::Properties> given_mirror_settings(const MirrorSetup& setup) {
  config::Properties settings;
  for (const auto& [key, given] : setup.settings)
    if (!given.empty()) settings[std::string(key)] = given.front();
  if (setup.throttle > 0 || setup.no_throttle)
    settings[std::string(mirror::kRate)] = std::to_string(setup.no_throttle ? INT64_MAX : setup.throttle);
  for (const std::string& text : setup.configs) {
    TRY_ASSIGN(const auto pair, split_pair("--config", text));
    settings[fmt::format("{}{}", mirror::kTopicConfigPrefix, pair.first)] = pair.second;
  }
  for (const auto& [key, value] : settings)
    if (const Status valid = mirror::validate_setting(key, value); !valid)
      return invalid_request(valid.error().message);
  return settings;
}

// The topics that a vendor's cluster has for itself are excluded until --topics says what is wanted. `stored`: null for a new mirror.
config::Properties with_vendor_topics_excluded(config::Properties given, const mirror::Settings* stored) {
  // The topics of ksqlDB, _confluent-ksql-*, hold the users' queries and their state. RE2 cannot exempt a longer prefix.
  constexpr std::string_view kVendorTopics = "_confluent-[^k].*,_confluent_.*,_redpanda.*";
  const std::string key(mirror::kTopicsExclude);
  std::string_view earlier = stored ? stored->get(key) : kVendorTopics;
  if (!earlier.ends_with(kVendorTopics)) return given;
  earlier.remove_suffix(std::min(earlier.size(), kVendorTopics.size() + 1));
  std::string list = given.contains(key) ? given[key] : std::string(earlier);
  if (!given.contains(mirror::kTopicsInclude)) list.append(list.empty() ? "" : ",").append(kVendorTopics);
  if (stored || !list.empty()) given[key] = list;
  return given;
}

void warn_about_topics(Session& session, const MirrorStatus& status) {
  if (status.topics.empty())
    session.warn(fmt::format(
        "mirror {} copies no topic yet: {}", status.name,
        status.problems.empty() ? "`moldau mirror describe` shows its progress" : *status.problems.begin()));
  const mirror::NameFilter selected = status.settings.selected_topics();
  for (const auto& [name, topic] : status.topics)
    if (!has_stopped(topic) && !selected.matches(name))
      session.warn(
          fmt::format("topic {0} is outside of the filter, but is still copied. "
                      "Keep it with `moldau mirror stop {1} {0}`, or drop it with `moldau topic delete {0}`",
                      name, status.name));
}

Status enable_mirrors(Session& session) {
  const FeatureUpdate update{std::string(kMirrorFeature), 1};
  TRY(update_features(session.cluster, std::span(&update, 1), false));
  session.warn(fmt::format("raised {} to 1, so Kafka and older releases can no longer join this cluster",
                           kMirrorFeature));
  return {};
}

// The change has succeeded, so the wait for its effects ends silently.
Status show_changed_mirror(Session& session, const MirrorScope& scope, mirror::State expected) {
  auto status = await_mirror(
      session.cluster, scope, std::chrono::milliseconds(1400), [&](const MirrorStatus& now) -> std::string {
        bool has_settled = !now.topics.empty();
        now.for_each_partition(
            [&](const mirror::DescribedTopic& topic, const mirror::DescribedPartition& partition) {
              has_settled &= topic.state == mirror::state_name(expected) &&
                             (expected == mirror::State::kPaused || partition.is_connected);
            });
        return has_settled ? "" : "the partitions";
      });
  if (!status) status = mirror_status(session.cluster, scope);
  status ? print_mirror(session, *status, false)
         : session.warn("the change was made, but cannot be shown yet: " + status.error().message);
  if (status && expected == mirror::State::kMirroring) warn_about_topics(session, *status);
  return {};
}

Status create_mirror(Session& session, const MirrorSetup& setup) {
  const MirrorScope scope{setup.name, {}};
  TRY_ASSIGN(config::Properties settings, given_mirror_settings(setup));
  TRY_ASSIGN(settings[std::string(mirror::kSourceClusterId)],
             probe_mirror_source(session.cluster, setup.name, session.warner()));
  const config::Properties with_defaults = with_vendor_topics_excluded(settings, nullptr);
  Status created = alter_mirror(session.cluster, scope, "create", with_defaults);
  if (!created && created.error().code == ErrorCode::kPolicyViolation) {
    TRY(enable_mirrors(session));
    created = alter_mirror(session.cluster, scope, "create", with_defaults);
  }
  TRY(std::move(created));
  TRY(show_changed_mirror(session, scope, mirror::State::kMirroring));
  session.conclude(fmt::format("Created mirror {}.", scope.name));
  return {};
}

Status change_mirror(Session& session, const MirrorScope& scope, std::string_view action,
                     const config::Properties& settings = {}) {
  TRY(alter_mirror(session.cluster, scope, action, settings));
  TRY(show_changed_mirror(session, scope,
                          action == "pause" ? mirror::State::kPaused : mirror::State::kMirroring));
  if (action != "recover")
    session.conclude(fmt::format("Mirror {} has {} copying{}.", scope.name,
                                 action == "pause"    ? "paused"
                                 : action == "resume" ? "resumed"
                                                      : "started",
                                 scope.topics.empty() ? "" : " " + names_phrase("topic", scope.topics)));
  return {};
}

// Succeeds only if the partitions have passed the check.
Status recover_mirror(Session& session, const MirrorScope& scope) {
  TRY(change_mirror(session, scope, "recover"));
  TRY(await_mirror(session.cluster, scope, std::chrono::seconds(30), [](const MirrorStatus& now) {
    Result<std::string> awaited;
    now.for_each_partition(
        [&](const mirror::DescribedTopic& topic, const mirror::DescribedPartition& partition) {
          if (!awaited || topic.state != mirror::state_name(mirror::State::kMirroring)) return;
          const std::string name = fmt::format("{}-{}", topic.name, partition.partition_index);
          if (!partition.failure.empty())
            awaited = fail(ErrorCode::kPolicyViolation,
                           fmt::format("{} has failed again: {}", name, partition.failure));
          else if (!partition.is_connected)
            awaited = "the check of " + name;
        });
    return awaited;
  }));
  session.conclude(fmt::format("Mirror {} has passed the check and copies again.", scope.name));
  return {};
}

CLI::App& add_mirror_name(CLI::App& app, std::string& name) {
  app.add_option("NAME", name, "the mirror; brokers read its source from NAME.properties")->required();
  return app;
}

CLI::App& add_mirror_scope(CLI::App& app, MirrorScope& scope) {
  add_mirror_name(app, scope.name).add_option("TOPIC", scope.topics, "only these topics");
  return app;
}

CLI::App& add_mirror_source(CLI::App& app, std::string& path) {
  app.add_option("--source", path,
                 "a copy of the source's file; default: /etc/moldau/mirrors/NAME.properties");
  return app;
}

void add_mirror_settings(CLI::App& app, MirrorSetup& setup) {
  add_mirror_name(app, setup.name);
  const auto add = [&](const std::string& option, std::string_view key, const std::string& description) {
    app.add_option(option, setup.settings[key], description)->expected(1)->allow_extra_args(false);
  };
  add("--topics", mirror::kTopicsInclude,
      "regular expressions for the topics, separated by commas; at first all but the vendors' own; never "
      "__*");
  add("--exclude-topics", mirror::kTopicsExclude, "likewise, for topics to leave out");
  add("--groups", mirror::kGroupsInclude, "likewise, for the groups whose offsets are copied; at first all");
  add("--exclude-groups", mirror::kGroupsExclude, "likewise, for groups to leave out");
  add("-r,--replication-factor", mirror::kReplicationFactor,
      "of new topics; at first the source's, as far as there are brokers");
  app.add_option("-c,--config", setup.configs,
                 "KEY=VALUE for new topics, unless the source has a valid value to copy; may be repeated")
      ->allow_extra_args(false);
  add_size_option(app, "--throttle", setup.throttle,
                  "limit the copy to this many bytes per second on each broker, as in 50MB");
}

void add_mirror_setup(CommandLine& line) {
  auto setup = std::make_shared<MirrorSetup>();
  add_mirror_settings(line.add("create", "check the source, and begin to copy its topics",
                               [setup](Session& s) { return create_mirror(s, *setup); }),
                      *setup);
  CLI::App& start = line.add(
      "start", "change the filters or other settings, and copy the topics that then match",
      [setup](Session& s) -> Status {
        TRY_ASSIGN(const config::Properties settings, given_mirror_settings(*setup));
        const MirrorScope scope{setup->name, {}};
        TRY_ASSIGN(const MirrorStatus before, mirror_status(s.cluster, scope));
        return change_mirror(s, scope, "start", with_vendor_topics_excluded(settings, &before.settings));
      });
  add_mirror_settings(start, *setup);
  start.add_flag("--no-throttle", setup->no_throttle, "remove the limit")->excludes("--throttle");
}

void add_mirror_changes(CommandLine& line) {
  auto o = std::make_shared<MirrorEnding>();
  auto recopy = std::make_shared<bool>(false);
  const auto add = [&](const std::string& action, const std::string& description, Action run) {
    return &add_mirror_scope(line.add(action, description, std::move(run)), o->scope);
  };
  add("pause", "stop reading the source for now; the topics stay read-only",
      [o](Session& s) { return change_mirror(s, o->scope, "pause"); });
  add("resume", "continue after a pause", [o](Session& s) { return change_mirror(s, o->scope, "resume"); });
  CLI::App* recover = add("recover", "check failed partitions again", [o, recopy](Session& s) {
    return *recopy ? recopy_topics(s, *o) : recover_mirror(s, o->scope);
  });
  recover->add_flag("--recopy", *recopy,
                    "delete the named topics here, and copy them again if the source still has them");
  CLI::App* promote =
      add("promote", "wait until the copy is complete and the source is quiet, then make the topics writable",
          [o](Session& s) { return promote_mirror(s, *o); });
  CLI::App* stop = add("stop", "make the topics writable without the source; records may be missing",
                       [o](Session& s) { return stop_mirror(s, *o); });
  auto groups = std::make_shared<std::vector<std::string>>();
  CLI::App* wait =
      &line.add("wait", "wait until consumer groups have left the source, and have the same offsets here",
                [o, groups](Session& s) { return wait_for_groups(s, *o, *groups); });
  add_mirror_name(*wait, o->scope.name).add_option("GROUP", *groups, "the groups that move")->required();
  for (CLI::App* app : {recover, promote, wait}) add_mirror_source(*app, o->source);
  for (CLI::App* app : {recover, stop}) app->add_flag("-y,--yes", o->yes, "do not ask");
  for (CLI::App* app : {promote, stop, wait})
    add_seconds_option(*app, "--max-wait", o->max_wait_s, 0, "when to give up: seconds, or as in 1h");
  add_mirror_name(line.add("delete", "forget a mirror that has stopped; its topics stay",
                           [o](Session& s) -> Status {
                             TRY(alter_mirror(s.cluster, o->scope, "delete"));
                             s.conclude(fmt::format("Deleted mirror {}. Its topics stay.", o->scope.name),
                                        Description{{{"deleted", o->scope.name}}, {}});
                             return {};
                           }),
                  o->scope.name);
}

void add_mirror_views(CommandLine& line) {
  auto scope = std::make_shared<MirrorScope>();
  line.add("list", "list the mirrors, with their states and lag", list_mirrors);
  add_mirror_scope(line.add("describe", "show progress and problems, and every partition of the named topics",
                            [scope](Session& s) -> Status {
                              TRY_ASSIGN(const MirrorStatus status, mirror_status(s.cluster, *scope));
                              print_mirror(s, status, !scope->topics.empty());
                              return {};
                            }),
                   *scope);
  auto source = std::make_shared<std::string>();
  CLI::App& verify =
      line.add("verify", "read both clusters and compare them; exit code 1 unless they are equal",
               [scope, source](Session& s) { return verify_mirror(s, *scope, *source); });
  add_mirror_source(add_mirror_scope(verify, *scope), *source);
  auto options = std::make_shared<MirrorAclOptions>();
  CLI::App& acls = line.add("acls", "show how the source's ACLs and SCRAM users differ",
                            [options](Session& s) { return compare_mirror_acls(s, *options); });
  add_mirror_source(add_mirror_name(acls, options->name), options->source);
  CLI::Option* apply = acls.add_flag("--apply", options->apply, "add the ACLs that only the source has");
  acls.add_flag("--remove", options->remove, "also remove those that the source lacks")->needs(apply);
  acls.add_flag("-y,--yes", options->yes, "do not ask");
}

void add_mirror_actions(CommandLine& line) {
  add_mirror_setup(line);
  add_mirror_changes(line);
  add_mirror_views(line);
}

}  // namespace

ClientCommand mirror_command() {
  return {"mirror", "copy topics from another cluster, with the same offsets", add_mirror_actions};
}

}  // namespace moldau::cli
