#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "backup/restore/restore.h"
#include "backup/take/backup.h"
#include "base/metrics/size_text.h"
#include "cli/backup/backup_actions.h"
#include "cli/backup/saved_settings.h"
#include "cli/times.h"
#include "client/topics.h"
#include "operations/admin/config_risks.h"

namespace moldau::cli {
namespace {

struct BackupRestoreOptions {
  BackupStore store;
  std::string at{}, topic{}, new_name{};
  TopicChoice topics{};
  int32_t replication_factor = -1;
  bool dry_run = false, yes = false;

  bool is_whole() const { return topic.empty() && topics.include == TopicChoice().include; }
};

Result<std::vector<backup::RestoredTopic>> chosen_topics(const backup::Point& point,
                                                         const BackupRestoreOptions& options) {
  TRY_ASSIGN(const mirror::NameFilter filter, filter_of(options.topics));
  std::vector<backup::RestoredTopic> topics;
  for (const backup::SavedTopic& saved : point.topics)
    if (options.topic.empty() ? filter.matches(saved.name) : saved.name == options.topic)
      topics.push_back({&saved, options.new_name.empty() ? std::string(saved.name) : options.new_name});
  std::vector<std::string_view> names;
  std::ranges::transform(point.topics, std::back_inserter(names), &backup::SavedTopic::name);
  if (const std::string typo = unmatched_choice(options.topics, names); !typo.empty())
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("{} of the point {}. Nothing was changed", typo, time_text(point.time_ms)));
  if (!topics.empty()) return topics;
  return fail(ErrorCode::kUnknownTopicOrPartition,
              fmt::format("the point {} has no {}. `moldau backup list --topics` shows a point's topics, and "
                          "--at chooses an earlier one",
                          time_text(point.time_ms),
                          options.topic.empty() ? "such topics" : "topic " + options.topic));
}

// The backup may have newer points by the time that a restore is run again.
Result<backup::Decoded<backup::Point>> point_to_restore(Session& session, backup::Bucket& bucket,
                                                        const BackupRestoreOptions& options) {
  TRY_ASSIGN(const auto points, points_until(bucket, options.at));
  // Someone has given the local time, and would get the mistake back.
  if (const auto until = parse_time(options.at);
      until && *until > std::max(session.wall_ms(), points.back().time_ms))
    return invalid_request(
        fmt::format("--at {} is in the future: it is {} now, and a time without a zone is in UTC", options.at,
                    time_text(session.wall_ms())));
  TRY_ASSIGN(const auto unfinished, backup::unfinished_restores(session.cluster));
  TRY_ASSIGN(const mirror::NameFilter filter, filter_of(options.topics));
  const std::string& only = options.new_name.empty() ? options.topic : options.new_name;
  const auto is_wanted = [&](const std::string& name) {
    return only.empty() ? filter.matches(name) : name == only;
  };
  for (const auto& [time, names] : unfinished)
    if (const auto begun = std::ranges::find(points, time, &backup::ListedPoint::time_ms);
        options.at.empty() && begun != points.end() && std::ranges::any_of(names, is_wanted))
      return backup::read_point(bucket, begun->entry);
  return backup::read_point(bucket, points.back().entry);
}

std::vector<std::string> flaws_of(const backup::Point& point, std::span<const backup::RestoredTopic> topics) {
  std::vector<std::string> flaws;
  if (!point.is_atomic)
    flaws.emplace_back(
        "the point is not atomic, so a transaction may be committed in only some of its partitions; "
        "`moldau backup list` shows which points are atomic");
  for (const backup::RestoredTopic& topic : topics)
    if (const auto behind =
            std::ranges::count_if(topic.saved->partitions, [](const auto& each) { return each.is_behind; });
        behind > 0)
      flaws.push_back(fmt::format("{} of {} could not be read at {}, and may lack recent records",
                                  count_phrase(behind, "partition"), topic.saved->name,
                                  time_text(point.time_ms)));
  return flaws;
}

class BackupRestorer {
 public:
  BackupRestorer(Session& session, const BackupRestoreOptions& options, backup::Bucket& bucket,
                 const backup::Point& point, const std::vector<backup::RestoredTopic>& topics)
      : session_(session),
        options_(options),
        point_(point),
        topics_(topics),
        settings_(session, point),
        restore_({session.cluster, bucket, point, topics, options.replication_factor, session.warner(),
                  [this](int64_t done, int64_t total) { return on_progress(done, total); }}) {}

  Status run() {
    TRY_ASSIGN(const int64_t bytes, restore_.check());
    TRY(decide_on_settings());
    TRY(confirm(bytes));
    if (!options_.dry_run) {
      is_stopped_ = session_.catch_stop_signals();
      Status restored = restore();
      if (!restored) restored.error().message += advice_after(restored.error());
      TRY(restored);
    }
    print(session_.out, session_.format,
          Description{{{"point", time_text(point_.time_ms)},
                       {"atomic", point_.is_atomic},
                       {"topics", std::ssize(topics_)},
                       {"groups", restore_.groups()},
                       {"users_and_acls", writes_settings_},
                       {"size", size_cell(bytes)}},
                      {}});
    if (options_.dry_run)
      session_.note_dry_run();
    else
      session_.warn(fmt::format(
          "the restored topics keep their records for ever, until {}",
          options_.new_name.empty() ? "you run `moldau backup retention`" : "you set their retention"));
    return {};
  }

 private:
  static std::string advice_after(const Error& error) {
    if (backup::is_damage(error))
      return ". The topics stay read-only; `moldau backup verify` names all damage and the newest whole "
             "point";
    return ". The topics stay read-only; run the command again to continue";
  }

  // The cluster that was saved still has its own, and may have revoked some of the saved ACLs.
  Status decide_on_settings() {
    if (!options_.is_whole()) return {};
    TRY_ASSIGN(const auto present, all_topics(session_.cluster));
    writes_settings_ = std::ranges::none_of(point_.topics, [&](const backup::SavedTopic& saved) {
      const auto live = std::ranges::lower_bound(present, saved.name, {}, &TopicInfo::name);
      return live != present.end() && live->id == saved.topic_id;
    });
    if (!writes_settings_)
      session_.warn(
          "this cluster still has some of the saved topics, so its users, ACLs and quotas stay as they are");
    return {};
  }

  Status confirm(int64_t bytes) {
    std::vector<std::string> losses = flaws_of(point_, topics_);
    if (writes_settings_) {
      TRY_ASSIGN(const auto of_settings, settings_.check());
      losses.insert(losses.end(), of_settings.begin(), of_settings.end());
    }
    const bool agrees = options_.yes || options_.dry_run;
    TRY(session_.allow(losses, agrees));
    if (agrees || !losses.empty() || !session_.interactive) return {};
    if (session_.confirm(
            fmt::format("{} {} with {} as of {}{}?", restore_.continues() ? "Continue to restore" : "Restore",
                        count_phrase(std::ssize(topics_), "topic"), size_text(bytes),
                        time_text(point_.time_ms), writes_settings_ ? ", and the saved settings" : "")))
      return {};
    return fail(ErrorCode::kOperationNotAttempted, "cancelled; nothing was changed");
  }

  // The ACLs come before the records that they protect.
  Status restore() {
    TRY(restore_.create_topics());
    if (writes_settings_) TRY(settings_.write());
    TRY(restore_.load());
    TRY(restore_.commit_positions());
    return restore_.finish();
  }

  Status on_progress(int64_t done, int64_t total) {
    progress_.report("restored", done, [total] { return " of " + size_text(total); });
    return is_stopped_() ? fail(ErrorCode::kOperationNotAttempted, "interrupted") : Status();
  }

  Session& session_;
  const BackupRestoreOptions& options_;
  const backup::Point& point_;
  const std::vector<backup::RestoredTopic>& topics_;
  SettingsRestorer settings_;
  backup::Restore restore_;
  ProgressLines progress_{session_.warner()};
  std::function<bool()> is_stopped_;
  bool writes_settings_ = false;
};

Status restore_backup(Session& session, const BackupRestoreOptions& options) {
  TRY_ASSIGN(const auto store, StoreThread::open(options.store, session.warner()));
  TRY_ASSIGN(const auto point, point_to_restore(session, *store, options));
  TRY_ASSIGN(const auto topics, chosen_topics(point.message, options));
  return BackupRestorer(session, options, *store, point.message, topics).run();
}

// ---- retention

// Only of a key that is still as the restore has set it.
std::vector<ConfigChange> saved_retention(const backup::SavedTopic& saved, const ResourceConfigs& present) {
  std::vector<ConfigChange> changes;
  for (const ConfigEntry& entry : present.entries) {
    if (entry.source != config::Source::kTopic || entry.value != "-1") continue;
    const auto own =
        std::ranges::find_if(saved.configs, [&](const auto& each) { return each.name == entry.name; });
    if (own == saved.configs.end())
      changes.push_back({entry.name, config::Operation::kDelete});
    else if (own->value != "-1")
      changes.push_back({entry.name, config::Operation::kSet, std::string(own->value)});
  }
  return changes;
}

Result<std::vector<ResourceChanges>> retention_changes(Cluster& cluster,
                                                       std::span<const backup::RestoredTopic> topics) {
  std::vector<ConfigResource> resources;
  for (const backup::RestoredTopic& topic : topics) resources.push_back({ConfigKind::kTopic, topic.name});
  TRY_ASSIGN(const auto present,
             describe_configs(cluster, resources,
                              {.keys = std::vector<std::string_view>{"retention.ms", "retention.bytes"}}));
  std::vector<ResourceChanges> wanted;
  for (size_t i = 0; i < topics.size(); ++i) {
    if (present[i].error && present[i].error->code != ErrorCode::kUnknownTopicOrPartition)
      return std::unexpected(*present[i].error);
    if (auto changes = saved_retention(*topics[i].saved, present[i]); !changes.empty())
      wanted.push_back({resources[i], std::move(changes)});
  }
  return wanted;
}

Status restore_retention(Session& session, const BackupRestoreOptions& options) {
  constexpr size_t kTopicsPerRequest = 1000;
  TRY_ASSIGN(const auto store, StoreThread::open(options.store, session.warner()));
  TRY_ASSIGN(const auto points, points_until(*store, options.at));
  TRY_ASSIGN(const auto point, backup::read_point(*store, points.back().entry));
  TRY_ASSIGN(const auto topics, chosen_topics(point.message, options));
  TRY_ASSIGN(const std::vector<ResourceChanges> wanted, retention_changes(session.cluster, topics));
  TRY_ASSIGN(const auto losses, losses_of_records(session.cluster, wanted, session.wall_ms()));
  TRY(session.allow(losses, options.yes || options.dry_run));
  Table table{"changes", {"topic", "key", "value"}, {}};
  for (std::span rest(wanted); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kTopicsPerRequest));
    rest = rest.subspan(some.size());
    TRY_ASSIGN(const auto outcomes, alter_configs(session.cluster, some, options.dry_run));
    for (size_t i = 0; i < some.size(); ++i) {
      if (outcomes[i].error_code != 0)
        session.failed(
            answer_error(some[i].resource.name, outcomes[i].error_code, outcomes[i].error_message));
      else
        for (const ConfigChange& change : some[i].changes)
          table.rows.push_back({some[i].resource.name, change.key, change.value.value_or("the default")});
    }
  }
  print(session.out, session.format, table);
  if (options.dry_run) session.note_dry_run();
  return {};
}

CLI::Option* add_restore_choice(CLI::App& app, BackupRestoreOptions& options) {
  add_store_options(app, options.store);
  add_point_option(app, options.at, "use the last point up to this time");
  add_topic_choice(app, options.topics);
  app.add_flag("--dry-run", options.dry_run, "check, and change nothing");
  app.add_flag("-y,--yes", options.yes, "do not ask");
  return app.add_option("--topic", options.topic, "only this topic")
      ->excludes("--topics", "--exclude-topics");
}

}  // namespace

void add_backup_restores(CommandLine& line, TierFileReader read_file) {
  auto options = std::make_shared<BackupRestoreOptions>(BackupStore{read_file});
  CLI::App& restore = line.add("restore", "bring a whole cluster or some topics back, with the same offsets",
                               [options](Session& s) { return restore_backup(s, *options); });
  restore
      .add_option("--as", options->new_name,
                  "restore the topic under this name, without the groups' positions")
      ->needs(add_restore_choice(restore, *options));
  restore
      .add_option("-r,--replication-factor", options->replication_factor,
                  "default: the saved one as far as there are brokers, but at least the cluster's default")
      ->check(CLI::Range(1, INT16_MAX).description(""));
  add_restore_choice(line.add("retention", "give restored topics their saved retention again",
                              [options](Session& s) { return restore_retention(s, *options); }),
                     *options);
}

}  // namespace moldau::cli
