#include "tiered/restore/leader_note.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json/json.h"
#include "tiered/object_layout.h"

namespace moldau::tiered {

std::optional<Offset> fork_after(LeaderEpoch epoch, EpochHistory epoch_history) {
  const auto fork = std::ranges::upper_bound(epoch_history, epoch, {}, &EpochEntry::epoch);
  return fork == epoch_history.end() ? std::nullopt : std::optional(fork->start);
}

std::string leader_note_root(std::string_view prefix) {
  return std::string(prefix) + "moldau.leaders/";
}

std::string leader_note_prefix(std::string_view prefix, const NamedPartition& partition) {
  return partition_key_prefix(leader_note_root(prefix), partition);
}

std::string leader_note_key(std::string_view prefix, const NamedPartition& partition, LeaderEpoch epoch) {
  return fmt::format("{}{:010}.json", leader_note_prefix(prefix, partition), epoch.value);
}

std::string format_leader_note(const LeaderNote& note) {
  json::Object configs;
  for (const auto& [key, value] : note.configs) configs[key] = value;
  json::Array epoch_history;
  for (const EpochEntry& entry : note.epoch_history)
    epoch_history.push_back(json::Object{{"epoch", entry.epoch.value}, {"start_offset", entry.start.value}});
  json::Object root{{"leader_epoch", note.epoch.value},
                    {"log_start_offset", note.log_start.value},
                    {"uploaded_end_offset", note.uploaded_end.value},
                    {"partition_count", note.partition_count},
                    {"replication_factor", note.replication_factor},
                    {"leader_epochs", std::move(epoch_history)},
                    {"configs", std::move(configs)}};
  if (!note.cluster_id.empty()) root["cluster_id"] = note.cluster_id;
  return json::serialize(root);
}

Result<LeaderNote> parse_leader_note(std::string_view text) {
  TRY_ASSIGN(const json::Value root, json::parse(text));
  LeaderNote note;
  note.epoch = LeaderEpoch(json::as_integer<int32_t>(json::find(&root, "leader_epoch")).value_or(-1));
  note.log_start = Offset(json::as_integer<int64_t>(json::find(&root, "log_start_offset")).value_or(-1));
  note.uploaded_end = Offset(json::as_integer<int64_t>(json::find(&root, "uploaded_end_offset")).value_or(0));
  note.cluster_id = json::as_string(json::find(&root, "cluster_id")).value_or("");
  note.partition_count = json::as_integer<int32_t>(json::find(&root, "partition_count")).value_or(0);
  note.replication_factor = json::as_integer<int16_t>(json::find(&root, "replication_factor")).value_or(0);
  const json::Value* configs = json::find(&root, "configs");
  if (note.epoch.value < 0 || note.log_start.value < 0 || note.partition_count < 1 ||
      note.replication_factor < 1 || !configs || !configs->is_object())
    return fail(ErrorCode::kCorruptMessage, "a field is missing or out of range");
  for (const auto& entry : configs->get_object()) {
    const auto value = json::as_string(&entry.value());
    if (!value) return fail(ErrorCode::kCorruptMessage, "a configuration value is not a string");
    note.configs[std::string(entry.key())] = *value;
  }
  for (const json::Value& entry : json::elements(json::find(&root, "leader_epochs"))) {
    const EpochEntry last =
        note.epoch_history.empty() ? EpochEntry{kNoLeaderEpoch, Offset(-1)} : note.epoch_history.back();
    const EpochEntry next{LeaderEpoch(json::as_integer<int32_t>(json::find(&entry, "epoch")).value_or(-1)),
                          Offset(json::as_integer<int64_t>(json::find(&entry, "start_offset")).value_or(-1))};
    if (next.epoch <= last.epoch || next.start <= last.start)
      return fail(ErrorCode::kCorruptMessage, "the leader epochs do not rise");
    note.epoch_history.push_back(next);
  }
  return note;
}

}  // namespace moldau::tiered
