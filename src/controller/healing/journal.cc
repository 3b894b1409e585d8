#include "controller/healing/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "config/auto_heal.h"
#include "config/value.h"
#include "controller/healing/user_throttles.h"

namespace moldau::healing {
namespace {

// Keys and values are lists:
//   started                          true
//   move,TOPIC_ID,PARTITION          REASON,ORIGINAL...,TARGET...; one of a growth's originals is -1
//   established,BROKER               true
//   lost,BROKER                      EPOCH
//   rate,BROKER,SIDE                 RATE
//   throttled,TOPIC_ID,SIDE          PARTITION:BROKER...
constexpr std::array<std::string_view, 6> kReasonNames = {"lost", "disk", "rack", "new", "size", "growth"};

std::optional<int32_t> parse_id(std::string_view text) {
  const int64_t id = config::parse_integer(text).value_or(-1);
  return id >= 0 && id <= INT32_MAX ? std::optional(static_cast<int32_t>(id)) : std::nullopt;
}

std::optional<Move> parse_move(std::string_view value) {
  const std::vector<std::string_view> words = config::split_list(value);
  if (words.size() % 2 == 0) return std::nullopt;
  const auto reason = std::ranges::find(kReasonNames, words[0]);
  if (reason == kReasonNames.end()) return std::nullopt;
  Move move{static_cast<Reason>(reason - kReasonNames.begin()), {}, {}};
  for (size_t i = 1; i < words.size(); ++i) {
    const bool is_vacant = move.reason == Reason::kGrowth && i <= words.size() / 2 && words[i] == "-1";
    const auto id = is_vacant ? kNoReplica : parse_id(words[i]);
    if (!id) return std::nullopt;
    (i <= words.size() / 2 ? move.original : move.target).push_back(*id);
  }
  return move;
}

void read_entry(Journal& journal, const std::string& key, const std::string& value) {
  std::vector<std::string_view> words = config::split_list(key);
  words.resize(3);
  const std::string_view kind = words[0];
  const auto broker = parse_id(words[1]), partition = parse_id(words[2]);
  const auto topic = Uuid::parse(words[1]);
  if (kind == "started") journal.started = true;
  if (kind == "established" && broker) journal.established.insert(*broker);
  if (kind == "lost" && broker) journal.lost[*broker] = config::parse_integer(value).value_or(-1);
  if (kind == "move" && topic && partition)
    if (auto move = parse_move(value)) journal.moves[{*topic, PartitionId(*partition)}] = std::move(*move);
  if ((kind == "rate" && broker) || (kind == "throttled" && topic)) {
    const ConfigType type = kind == "rate" ? ConfigType::kBroker : ConfigType::kTopic;
    journal.throttles[{type, std::string(words[1]), std::string(words[2])}] = value;
  }
}

std::map<std::string, std::string> entries_of(const Journal& journal) {
  std::map<std::string, std::string> entries;
  if (journal.started) entries["started"] = "true";
  for (const auto& [which, move] : journal.moves)
    entries[fmt::format("move,{},{}", which.topic_id.text(), which.partition.value)] =
        fmt::format("{},{},{}", kReasonNames[static_cast<size_t>(move.reason)], fmt::join(move.original, ","),
                    fmt::join(move.target, ","));
  for (const int32_t id : journal.established) entries[fmt::format("established,{}", id)] = "true";
  for (const auto& [id, epoch] : journal.lost) entries[fmt::format("lost,{}", id)] = std::to_string(epoch);
  for (const auto& [key, value] : journal.throttles)
    entries[fmt::format("{},{},{}", key.type == ConfigType::kBroker ? "rate" : "throttled", key.resource,
                        key.side)] = value;
  return entries;
}

std::string describe_replacement(Reason reason, int32_t from, int32_t to) {
  switch (reason) {
    case Reason::kLostBroker: return fmt::format("broker {} replaces lost broker {}", to, from);
    case Reason::kFillingDisk:
      return fmt::format("broker {} relieves the filling disk of broker {}", to, from);
    case Reason::kRackSpread:
      return fmt::format("broker {} replaces broker {} to use another rack", to, from);
    case Reason::kUnevenSize: return fmt::format("broker {} takes a replica from fuller broker {}", to, from);
    case Reason::kGrowth: return fmt::format("broker {} gets another replica", to);
    case Reason::kNewBroker: break;
  }
  return fmt::format("new broker {} takes a replica from broker {}", to, from);
}

}  // namespace

ReplicaList Move::result() const {
  return ReplicaList(target).without(BrokerId(kNoReplica));
}

ReplicaAssignment Move::assignment() const {
  std::vector<int32_t> all = result().to_vector(), removing, adding;
  for (size_t i = 0; i < target.size(); ++i) {
    if (target[i] == original[i]) continue;
    if (original[i] != kNoReplica) removing.push_back(original[i]);
    adding.push_back(target[i]);
  }
  std::ranges::sort(removing);
  std::ranges::sort(adding);
  all.insert(all.end(), removing.begin(), removing.end());
  return {ReplicaList(all), ReplicaList(removing), ReplicaList(adding)};
}

bool Move::is_running(const PartitionRegistration& partition) const {
  const ReplicaAssignment own = assignment();
  return partition.is_reassigning() && partition.replicas == own.replicas &&
         partition.removing_replicas == own.removing && partition.adding_replicas == own.adding;
}

std::string Move::describe() const {
  std::vector<std::string> parts;
  for (size_t i = 0; i < target.size(); ++i)
    if (target[i] != original[i]) parts.push_back(describe_replacement(reason, original[i], target[i]));
  return fmt::format("{}", fmt::join(parts, ", "));
}

bool Journal::exists(const ClusterImage& image) {
  const ConfigValues* stored = image.configs(ConfigType::kBroker, kHealingJournalResource);
  return stored && !stored->empty();
}

Journal Journal::read(const ClusterImage& image) {
  Journal journal;
  if (const ConfigValues* stored = image.configs(ConfigType::kBroker, kHealingJournalResource))
    stored->for_each(
        [&](const std::string& key, const std::string& value) { read_entry(journal, key, value); });
  return journal;
}

void Journal::write_changes(const ClusterImage& image, RecordBuffer& records) const {
  const ConfigResourceView resource{ConfigType::kBroker, kHealingJournalResource};
  std::map<std::string, std::string> entries = entries_of(*this);
  if (const ConfigValues* stored = image.configs(resource.type, resource.name)) {
    stored->for_each([&](const std::string& key, const std::string& value) {
      if (key.starts_with(kUserThrottlePrefix)) return;
      const auto at = entries.find(key);
      if (at == entries.end())
        add_config_record(records, resource, key, std::nullopt);
      else if (at->second == value)
        entries.erase(at);
    });
  }
  for (const auto& [key, value] : entries) add_config_record(records, resource, key, value);
}

}  // namespace moldau::healing
