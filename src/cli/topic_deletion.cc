#include "cli/topic_deletion.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/times.h"
#include "operations/admin/group_figures.h"
#include "operations/admin/topic_changes.h"
#include "operations/undelete/deleted_topics.h"

namespace moldau::cli {
namespace {

struct TopicDeletionOptions {
  std::vector<std::string> names;
  std::string id;
  bool if_exists = false, purge = false, yes = false;
};

struct UndeleteOptions {
  std::string name, id;
  bool replace = false, accept_loss = false;
};

Result<Uuid> given_topic_id(const std::string& text) {
  if (text.empty()) return Uuid();
  if (const auto id = Uuid::parse(text)) return *id;
  return invalid_request(
      fmt::format("--id {} is no topic id; `moldau topic list --deleted` shows the ids", text));
}

// ---- delete

void tell_of_unread_records(Session& session, std::span<const std::string> topics) {
  constexpr size_t kMostTopics = 20, kMostGroups = 10;
  std::vector<Error> failures;
  const auto groups = list_groups(session.cluster, failures);
  if (!groups || !failures.empty() || topics.size() > kMostTopics)
    session.warn("not all groups were checked for unread records");
  if (!groups) return;
  BrokerRequests brokers(session.cluster);
  for (const std::string& topic : topics.first(std::min(topics.size(), kMostTopics))) {
    GroupFigures figures(brokers, {.topic = topic}, session.warner());
    figures.read(*groups);
    std::vector<ListedGroup> behind;
    std::ranges::copy_if(*groups, std::back_inserter(behind), [&](const ListedGroup& group) {
      return figures.consumes(group) && figures.lag(group).lag != 0;
    });
    figures.sort(behind, GroupOrder::kLag);
    for (const ListedGroup& group : std::span(behind).first(std::min(behind.size(), kMostGroups))) {
      const auto lag = figures.lag(group).lag;
      session.warn(fmt::format("group {} has not read {} of {}", group.name,
                               lag ? count_phrase(*lag, "record") : "an unknown number of records", topic));
    }
    if (behind.size() > kMostGroups)
      session.warn(fmt::format("and {} more groups", behind.size() - kMostGroups));
  }
}

class TopicDeleter {
 public:
  TopicDeleter(Session& session, const TopicDeletionOptions& options)
      : session_(session), options_(options) {}

  Status run() {
    TRY(find_targets());
    TRY(ask());
    if (!wanted_.empty()) TRY(remove());
    for (const auto& [name, id] : to_purge_) purge(name, id);
    Table table{"topics", {"topic"}, {}};
    for (const std::string& name : done_) table.rows.push_back({name});
    const std::string topics = names_phrase("topic", done_);
    if (options_.purge || !session_.is_read_by_person() || done_.empty() || retention_ms() == 0)
      session_.conclude(fmt::format("Deleted {}{}.", topics, options_.purge ? " for good" : ""), table);
    else
      session_.conclude(fmt::format("Deleted {}. For {}, `moldau topic undelete` can bring {} back.", topics,
                                    duration_text(retention_ms()), done_.size() == 1 ? "it" : "them"));
    if (done_.empty() && session_.exit_code == kDone)
      session_.conclude(fmt::format("Nothing was changed: the cluster does not have {}.",
                                    names_phrase("topic", options_.names)));
    return {};
  }

 private:
  using Target = std::pair<std::string, Uuid>;

  // 0 also if that is unknown.
  int64_t retention_ms() {
    if (!retention_ms_)
      retention_ms_ = find_deleted_topics(session_.cluster, options_.names.front())
                          .value_or(DeletedTopics())
                          .retention_ms;
    return *retention_ms_;
  }

  // A purge of a name that a live topic has spares the deleted topics with that name: one of them may be the one to undelete.
  Status find_targets() {
    TRY_ASSIGN(const Uuid id, given_topic_id(options_.id));
    if (!options_.purge && !asks()) {
      for (const std::string& name : options_.names) wanted_.emplace_back(name, Uuid());
      return {};
    }
    TRY_ASSIGN(const auto topics, named_topics(session_.cluster, options_.names));
    for (const TopicInfo& topic : topics) {
      const bool is_live =
          topic.error != ErrorCode::kUnknownTopicOrPartition && (id.is_zero() || id == topic.id);
      if (is_live) existing_.push_back(topic.name);
      if (is_live || !options_.purge)
        wanted_.emplace_back(topic.name, topic.id);
      else
        TRY(add_deleted(topic.name, id));
    }
    return {};
  }

  Status add_deleted(const std::string& name, const Uuid& id) {
    const auto found = find_deleted_topics(session_.cluster, name);
    if (!found && found.error().code != ErrorCode::kUnsupportedVersion) return std::unexpected(found.error());
    const size_t before = to_purge_.size();
    for (const DeletedTopic& topic : found.value_or(DeletedTopics()).topics)
      if (id.is_zero() || id == topic.id) to_purge_.emplace_back(name, topic.id);
    if (to_purge_.size() > before)
      existing_.push_back(name);
    else if (!options_.if_exists)
      session_.failed({ErrorCode::kUnknownTopicOrPartition,
                       fmt::format("{}: the cluster has no such topic{}, and keeps none that was deleted",
                                   name, id.is_zero() ? "" : " with that id")});
    return {};
  }

  bool asks() const { return session_.interactive && !options_.yes; }

  Status ask() {
    const std::vector<std::string> losses = losses_by_deletion(options_.names);
    if (!asks() || existing_.empty()) return session_.allow(losses, options_.yes);
    for (const std::string& loss : losses) session_.warn(loss);
    if (!wanted_.empty()) tell_of_unread_records(session_, existing_);
    const int64_t kept_ms = options_.purge ? 0 : retention_ms();
    if (session_.confirm(
            fmt::format("Delete {}? That {}.", names_phrase("topic", existing_),
                        kept_ms > 0 ? "can be undone for " + duration_text(kept_ms) : "cannot be undone")))
      return {};
    return fail(ErrorCode::kOperationNotAttempted, "cancelled; nothing was changed");
  }

  Status remove() {
    TRY_ASSIGN(const auto outcomes, delete_topics(session_.cluster, wanted_));
    for (const TopicOutcome& topic : outcomes) {
      if (topic.is(ErrorCode::kUnknownTopicOrPartition) && options_.if_exists) continue;
      if (topic.error_code != 0)
        session_.failed(answer_error(topic.name, topic.error_code, topic.error_message));
      else
        done_.push_back(topic.name);
    }
    wait_until_shown(session_.cluster, done_, [&](const TopicInfo& topic) {
      const auto deleted = std::ranges::find(wanted_, topic.name, &Target::first);
      return topic.error == ErrorCode::kUnknownTopicOrPartition ||
             (!deleted->second.is_zero() && deleted->second != topic.id);
    });
    for (const Target& target : wanted_)
      if (options_.purge && std::ranges::count(done_, target.first) > 0) to_purge_.push_back(target);
    return {};
  }

  // Apache Kafka keeps nothing that could be purged.
  void purge(const std::string& name, const Uuid& id) {
    const Status purged = purge_topic(session_.cluster, name, id);
    if (!purged && purged.error().code != ErrorCode::kUnsupportedVersion)
      return session_.failed(purged.error());
    if (std::ranges::count(done_, name) == 0) done_.push_back(name);
  }

  Session& session_;
  const TopicDeletionOptions& options_;
  std::vector<Target> wanted_, to_purge_;  // live topics; deleted ones
  std::vector<std::string> existing_, done_;
  std::optional<int64_t> retention_ms_;
};

// ---- undelete

Status undelete(Session& session, const UndeleteOptions& options) {
  // An election may wait unclean.recovery.timeout.ms for a broker that is down.
  constexpr Duration kLongestElection = std::chrono::seconds(45);
  TRY_ASSIGN(const Uuid id, given_topic_id(options.id));
  TRY_ASSIGN(const UndeletePlan plan, plan_undelete(session.cluster, options.name, id));
  if (!plan.loss.empty() && !options.accept_loss)
    return fail(ErrorCode::kOperationNotAttempted,
                plan.loss +
                    ". Nothing was changed. Start the brokers that are down, or add --accept-loss to bring "
                    "back what is left");
  if (!plan.replacement.empty() && !options.replace)
    return fail(
        ErrorCode::kTopicAlreadyExists,
        plan.replacement +
            ". Nothing was changed. --replace deletes that topic, which can then be undeleted in turn");
  TRY(undelete_topic(session.cluster, plan));
  if (!plan.loss.empty()) session.warn(plan.loss);
  const std::vector<int32_t> awaited =
      await_undeleted(session.cluster, plan.topic, std::max(kLongestElection, session.cluster.timeout()));
  if (!awaited.empty())
    session.failed(
        {ErrorCode::kLeaderNotAvailable,
         fmt::format("the topic is back, but {} cannot be read yet; `moldau cluster health` says why",
                     count_phrase(std::ssize(awaited), "partition"))});
  const bool replaces = !plan.replaced.is_zero();
  session.conclude(
      fmt::format("Undeleted topic {}.{}", options.name,
                  replaces ? fmt::format(" The topic that had its name is deleted; its id is {}.",
                                         plan.replaced.text())
                           : ""),
      Table{"topics",
            {"topic", "id", "partitions", "replaced_id"},
            {{options.name, plan.topic.id.text(), plan.topic.partitions,
              replaces ? Cell(plan.replaced.text()) : Cell()}}});
  return {};
}

}  // namespace

Status list_deleted_topics(Session& session) {
  TRY_ASSIGN(const DeletedTopics found, find_deleted_topics(session.cluster, ""));
  Table table{
      "topics", {"topic", "id", "deleted", "expires", "partitions", "missing_partitions", "size"}, {}};
  for (const DeletedTopic& topic : found.topics)
    table.rows.push_back({topic.name, topic.id.text(), time_text(topic.deleted_ms),
                          time_text(topic.expires_ms), topic.partitions,
                          static_cast<int64_t>(topic.missing_partitions.size()), size_cell(topic.size)});
  print(session.out, session.format, table);
  for (const BrokerId broker : found.unresponsive)
    session.warn(fmt::format(
        "broker {} does not respond, or runs a program that keeps no deleted topics. Its logs are missing",
        broker.value));
  return {};
}

void add_topic_deletion_actions(CommandLine& line) {
  auto deletion = std::make_shared<TopicDeletionOptions>();
  CLI::App& remove = line.add("delete", "delete topics; by default, that can be undone for a day",
                              [deletion](Session& s) { return TopicDeleter(s, *deletion).run(); });
  remove.add_option("TOPIC", deletion->names, "topic names")->required();
  remove.add_flag("--if-exists", deletion->if_exists, "do not fail if a topic does not exist");
  CLI::Option* purge =
      remove.add_flag("--purge", deletion->purge,
                      "erase the records now; without a live topic, those of the deleted ones with the name");
  remove.add_option("--id", deletion->id, "purge only the topic with this id")->needs(purge);
  remove.add_flag("-y,--yes", deletion->yes,
                  "do not ask at a terminal; a script needs this for internal topics");

  auto options = std::make_shared<UndeleteOptions>();
  CLI::App& app = line.add(
      "undelete", "bring a deleted topic back, with its records, configuration and the groups' positions",
      [options](Session& s) { return undelete(s, *options); });
  app.add_option("TOPIC", options->name, "the topic's name")->required();
  app.add_option("--id", options->id, "its id, if several deleted topics have that name");
  app.add_flag("--replace", options->replace, "delete the topic that has the name now");
  app.add_flag("--accept-loss", options->accept_loss, "also if some partitions have no complete log left");
}

}  // namespace moldau::cli
