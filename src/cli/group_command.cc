#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/ascii.h"
#include "cli/commands.h"
#include "cli/group_reset.h"
#include "cli/times.h"
#include "client/groups.h"
#include "client/share_offsets.h"
#include "client/topics.h"
#include "config/suggestion.h"
#include "operations/admin/group_changes.h"
#include "operations/admin/group_figures.h"

namespace moldau::cli {
namespace {

// ---- lag

// JSON has the unit in the name. A person gets it with the value.
std::string age_name(const Session& session) {
  return session.format == Format::kJson ? "oldest_unread_age_ms" : "oldest_unread";
}

Cell age_cell(std::optional<int64_t> age_ms) {
  Cell cell(age_ms);
  if (age_ms) cell.text = *age_ms == 0 ? "none" : duration_text(*age_ms);
  cell.to_the_right = true;
  return cell;
}

// Collects what the figures of one command lack, to print each warning once.
class LagReading {
 public:
  explicit LagReading(Cluster& cluster) : brokers_(cluster) {}

  BrokerRequests& brokers() { return brokers_; }
  LagWarner warn() {
    return [this](std::string sentence) { warnings_.insert(std::move(sentence)); };
  }
  void print_warnings(Session& session) {
    for (const std::string& sentence : warnings_) session.warn(sentence);
    session.warn_unresponsive(brokers_.unresponsive(), "some lags or ages");
  }

 private:
  BrokerRequests brokers_;
  std::set<std::string> warnings_;
};

// ---- list

struct ListOptions {
  std::string state, type, sort = "group";
};

// Only a warning, because a newer broker may have more states and types.
void check_filter(Session& session, std::string_view option, std::string_view value,
                  const config::Words& known) {
  if (!value.empty() && std::ranges::none_of(known, [value](std::string_view word) {
        return equal_ignoring_case(word, value);
      }))
    session.warn(config::unknown_choice(option, value, known));
}

Status list(Session& session, const ListOptions& options) {
  check_filter(session, "--state", options.state,
               {"Stable", "Empty", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling",
                "NotReady", "Dead"});
  check_filter(session, "--type", options.type, {"classic", "consumer", "share", "streams"});
  std::vector<Error> failures;
  TRY_ASSIGN(auto groups, list_groups(session.cluster, failures));
  for (const Error& error : failures) session.failed(error);
  std::erase_if(groups, [&options](const ListedGroup& group) {
    return (!options.state.empty() && !equal_ignoring_case(options.state, group.state)) ||
           (!options.type.empty() && !equal_ignoring_case(options.type, group.type));
  });
  LagReading reading(session.cluster);
  GroupFigures figures(reading.brokers(), {}, reading.warn());
  figures.read(groups);
  figures.read_ages(groups);
  if (options.sort != "group")
    figures.sort(groups, options.sort == "lag" ? GroupOrder::kLag : GroupOrder::kAge);
  Table table{"groups",
              {"group", "type", "protocol", "state", "coordinator", "members", "lag", age_name(session)},
              {}};
  const auto known = [](const std::string& text) { return text.empty() ? Cell() : Cell(text); };
  const auto number = [](std::optional<int64_t> value) {
    Cell cell(value);
    cell.to_the_right = true;
    return cell;
  };
  for (const ListedGroup& group : groups) {
    const TotalLag total = figures.lag(group);
    table.rows.push_back({group.name, known(group.type), known(group.protocol), known(group.state),
                          group.coordinator.value, number(figures.members(group)), number(total.lag),
                          age_cell(total.age_ms)});
  }
  print(session.out, session.format, table);
  reading.print_warnings(session);
  return {};
}

// ---- describe

Table members_table(const GroupInfo& group) {
  Table table{"members", {"member", "instance", "client", "host", "partitions", "user"}, {}};
  for (const GroupMember& member : group.members) {
    std::vector<std::string> partitions;
    for (const auto& [topic, numbers] : member.assignment)
      for (int32_t number : numbers) partitions.push_back(fmt::format("{}-{}", topic, number));
    table.rows.push_back(
        {member.id, Cell(member.instance_id), member.client_id, member.host, partitions, Cell(member.user)});
  }
  return table;
}

Table tasks_table(const GroupInfo& group) {
  Table table{"tasks", {"member", "process", "active", "standby", "warmup"}, {}};
  for (const GroupMember& member : group.members)
    if (const auto& tasks = member.tasks)
      table.rows.push_back({member.id, tasks->process, tasks->active, tasks->standby, tasks->warmup});
  return table;
}

std::string lag_summary(std::span<const PartitionLag> partitions) {
  if (partitions.empty()) return "no offsets yet";
  const TotalLag total = total_lag(partitions);
  std::string text = total.lag ? "no lag" : "the lag is unknown";
  if (total.lagging_partitions > 0)
    text = fmt::format("{} behind in {} of {}", count_phrase(total.lag.value_or(0), "record"),
                       total.lagging_partitions, count_phrase(std::ssize(partitions), "partition"));
  if (total.oldest)
    text += fmt::format("; the oldest, in {}-{}, is {} old", total.oldest->name.topic,
                        total.oldest->name.partition, duration_text(total.age_ms.value_or(0)));
  int64_t unknown = 0, unread = 0, beyond = 0, missed = 0;
  for (const PartitionLag& partition : partitions) {
    missed += partition.missed();
    if (partition.odd_position() == "beyond_end")
      ++beyond;
    else if (!partition.lag)
      ++unknown;
    else if (!partition.offset && partition.lag > 0)
      ++unread;
  }
  if (unread > 0) text += fmt::format("; no offset in {} with records", count_phrase(unread, "partition"));
  if (missed > 0) text += fmt::format("; {} deleted unread", count_phrase(missed, "record"));
  if (beyond > 0)
    text += fmt::format("; the offset is beyond the end in {}", count_phrase(beyond, "partition"));
  if (unknown > 0 && total.lag)
    text += fmt::format("; the lag of {} is unknown", count_phrase(unknown, "partition"));
  return text;
}

struct GroupProgress {
  Table offsets;
  std::vector<PartitionLag> lags;
};

// What is committed or read, where the partitions end, and how much lies between.
Result<GroupProgress> read_progress(Session& session, const GroupInfo& group, LagReading& reading) {
  TRY_ASSIGN(const GroupOffsets offsets, group_offsets(session.cluster, group));
  for (const auto& [name, error] : offsets.errors) session.warn(error.message);
  auto owners = partitions_of_group(group, offsets);
  std::vector<PartitionLag> lags = read_group_lags(reading.brokers(), group, offsets, reading.warn());
  Table table{
      "offsets", {"topic", "partition", "committed_offset", "end_offset", "lag", "member", "host"}, {}};
  if (group.is_share())
    table.columns = {"topic", "partition", "start_offset", "end_offset", "lag", "members"};
  table.columns.push_back(age_name(session));
  const bool is_outside =
      std::ranges::any_of(lags, [](const PartitionLag& p) { return p.offset && !p.odd_position().empty(); });
  if (is_outside) table.columns.emplace_back("position");
  for (const PartitionLag& each : lags) {
    std::vector<Cell> row{each.name.topic, each.name.partition, Cell(each.offset), Cell(each.end),
                          Cell(each.lag)};
    const GroupPartition& partition = owners[each.name];
    if (group.is_share())
      row.emplace_back(partition.member_count);
    else if (partition.member)
      row.insert(row.end(), {group.members[*partition.member].id, group.members[*partition.member].host});
    else
      row.resize(row.size() + 2);
    row.push_back(age_cell(each.age_ms));
    if (is_outside) row.push_back(each.odd_position().empty() ? Cell() : Cell(each.odd_position()));
    table.rows.push_back(std::move(row));
  }
  return GroupProgress{std::move(table), std::move(lags)};
}

Result<Description> describe_one(Session& session, const std::string& name, LagReading& reading) {
  TRY_ASSIGN(GroupInfo group, describe_group(session.cluster, name));
  add_users(session.cluster, group);
  TRY_ASSIGN(GroupProgress progress, read_progress(session, group, reading));
  const TotalLag total = total_lag(progress.lags);
  const std::string members =
      group.members.empty() ? "no members" : count_phrase(std::ssize(group.members), "member");
  Description d;
  d.fields = {{"summary", fmt::format("{}; {}", lag_summary(progress.lags), members)},
              {"group", group.name},
              {"type", group.type},
              {"state", group.state},
              {"assignor", group.assignor.empty() ? Cell() : Cell(group.assignor)},
              {"coordinator", group.coordinator.value},
              {"lag", progress.lags.empty() ? Cell(0) : Cell(total.lag)},
              {age_name(session), age_cell(total.age_ms)}};
  d.tables.push_back(std::move(progress.offsets));
  d.tables.push_back(members_table(group));
  if (group.type == "streams") d.tables.push_back(tasks_table(group));
  return d;
}

Status describe(Session& session, std::vector<std::string> names) {
  if (names.empty()) {
    std::vector<Error> failures;
    TRY_ASSIGN(const auto groups, list_groups(session.cluster, failures));
    for (const Error& error : failures) session.failed(error);
    for (const ListedGroup& group : groups) names.push_back(group.name);
  }
  std::vector<Description> out;
  LagReading reading(session.cluster);
  for (const std::string& name : names) {
    auto described = describe_one(session, name, reading);
    if (described)
      out.push_back(std::move(*described));
    else
      session.failed(described.error());
  }
  print(session.out, session.format, out);
  reading.print_warnings(session);
  return {};
}

// ---- delete, delete-offsets

Status remove_group(Cluster& cluster, const std::string& name) {
  const auto before = describe_group(cluster, name);
  if (!before && is_retriable(before.error().code)) return std::unexpected(before.error());
  ErrorCode error = ErrorCode::kNone;
  Retry retry(cluster);
  do {
    TRY_ASSIGN(const BrokerId coordinator, cluster.coordinator(name));
    TRY_ASSIGN(error, delete_group(cluster, coordinator, name));
  } while (retry.again(error, "the coordinator of group " + name));
  // A coordinator that moves after it has written the deletion returns an error, and the retry then finds no group.
  if (error == ErrorCode::kNone || (error == ErrorCode::kGroupIdNotFound && before)) return {};
  if (error == ErrorCode::kNonEmptyGroup)
    return fail(error, fmt::format("group {} has members; stop them first", name));
  return std::unexpected(answer_error(fmt::format("group {}", name), static_cast<int16_t>(error)));
}

Status remove(Session& session, const std::vector<std::string>& names) {
  Table table{"groups", {"group"}, {}};
  std::vector<std::string> deleted;
  for (const std::string& name : names) {
    if (const Status removed = remove_group(session.cluster, name))
      deleted.push_back(name);
    else
      session.failed(removed.error());
  }
  for (const std::string& name : deleted) table.rows.push_back({name});
  session.conclude(fmt::format("Deleted {}.", names_phrase("group", deleted)), table);
  return {};
}

struct DeleteOffsetsOptions {
  std::string group;
  std::vector<std::string> topics;
};

void conclude_deletion(Session& session, const std::string& group, const Table& offsets) {
  session.conclude(fmt::format("Deleted the offsets of group {} in {}.", group,
                               count_phrase(std::ssize(offsets.rows), "partition")),
                   offsets);
}

Status delete_share_topics(Session& session, const DeleteOffsetsOptions& options,
                           const std::map<TopicPartitionName, PartitionInfo>& partitions) {
  for (const std::string& topic : options.topics)
    if (topic.contains(':'))
      return invalid_request(
          fmt::format("{}: a share group's offsets can be deleted only for whole topics", topic));
  std::set<std::string> deleted;
  for (const std::string& topic : std::set(options.topics.begin(), options.topics.end())) {
    if (const Status status = delete_share_offsets(session.cluster, options.group, topic))
      deleted.insert(topic);
    else
      session.failed(status.error());
  }
  Table table{"offsets", {"topic", "partition"}, {}};
  for (const auto& [name, info] : partitions)
    if (deleted.contains(name.topic)) table.rows.push_back({name.topic, name.partition});
  conclude_deletion(session, options.group, table);
  return {};
}

Status delete_offsets(Session& session, const DeleteOffsetsOptions& options) {
  TRY_ASSIGN(const auto partitions, named_partitions(session.cluster, options.topics));
  const auto group = describe_group(session.cluster, options.group);
  if (group && group->is_share()) return delete_share_topics(session, options, partitions);
  if (!group && is_retriable(group.error().code)) return std::unexpected(group.error());
  std::vector<TopicPartitionName> names;
  for (const auto& entry : partitions) names.push_back(entry.first);
  TRY_ASSIGN(const auto errors, client::delete_offsets(session.cluster, options.group, names));
  Table table{"offsets", {"topic", "partition"}, {}};
  for (const auto& [name, error] : errors) {
    if (error != ErrorCode::kNone)
      session.failed(
          answer_error(fmt::format("{}-{}", name.topic, name.partition), std::to_underlying(error)));
    else
      table.rows.push_back({name.topic, name.partition});
  }
  conclude_deletion(session, options.group, table);
  return {};
}

}  // namespace

void add_group_actions(CommandLine& line) {
  auto filter = std::make_shared<ListOptions>();
  CLI::App& list_app =
      line.add("list", "list all groups with their lag", [filter](Session& s) { return list(s, *filter); });
  list_app.add_option("--state", filter->state, "list only groups in this state, such as Stable or Empty");
  list_app.add_option("--type", filter->type,
                      "list only groups of this type: classic, consumer, share or streams");
  list_app
      .add_option(
          "--sort", filter->sort,
          "order by group, or with the largest first by lag or by the age of the oldest unread record")
      ->check(CLI::IsMember({"group", "lag", "age"}));

  auto shown = std::make_shared<std::vector<std::string>>();
  line.add("describe", "show the state, members, offsets and lag of groups",
           [shown](Session& s) { return describe(s, *shown); })
      .add_option("GROUP", *shown, "group ids; default: all groups");

  auto gone = std::make_shared<std::vector<std::string>>();
  line.add("delete", "delete groups that have no members", [gone](Session& s) { return remove(s, *gone); })
      .add_option("GROUP", *gone, "group ids")
      ->required();

  auto forgotten = std::make_shared<DeleteOffsetsOptions>();
  CLI::App& app = line.add("delete-offsets", "delete a group's committed offsets",
                           [forgotten](Session& s) { return delete_offsets(s, *forgotten); });
  app.add_option("GROUP", forgotten->group, "the group id")->required();
  app.add_option("--topic", forgotten->topics, "a topic, or partitions as in orders:0,1; may be repeated")
      ->required()
      ->allow_extra_args(false);
  add_reset_offsets(line);
}

}  // namespace moldau::cli
