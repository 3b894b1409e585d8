#include "mirror/topic_mark.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "config/value.h"
#include "metadata/topic_names.h"

namespace moldau::mirror {
namespace {

constexpr std::array<std::string_view, 4> kStateNames = {"MIRRORING", "PAUSED", "STOPPING", "STOPPED"};

std::string_view stored_text(const ConfigValues& configs, PartitionKey key, PartitionId partition) {
  const std::string* value = configs.find(key_of(key, partition));
  return value ? *value : std::string_view();
}

int64_t stored_number(std::string_view text) {
  return config::parse_integer(text).value_or(0);
}

std::vector<std::string_view> stored_fields(const std::string& value, size_t count) {
  std::vector<std::string_view> fields = config::split_list(value);
  fields.resize(count);
  return fields;
}

}  // namespace

std::string_view state_name(State state) {
  return kStateNames[static_cast<size_t>(state)];
}

std::string Seal::text() const {
  return fmt::format("{},{},{}", stop.value, last.value, epoch.value);
}

std::string key_of(PartitionKey key, PartitionId partition) {
  constexpr std::array kNames = {"failure", "seal", "synced", "divergence"};
  return fmt::format("{}.{}.{}", kMirrorKey, kNames[static_cast<size_t>(key)], partition.value);
}

std::optional<TopicMark> TopicMark::read(const ClusterImage& image, std::string_view topic) {
  const ConfigValues* configs = image.configs(ConfigType::kTopic, topic);
  const std::string* value = configs ? configs->find(kMirrorKey) : nullptr;
  if (!value) return std::nullopt;
  TopicMark mark = parse(*value);
  mark.configs = *configs;
  return mark;
}

TopicMark TopicMark::parse(const std::string& text) {
  const auto fields = stored_fields(text, 6);
  const auto* state = std::ranges::find(kStateNames, fields[1]);
  return TopicMark{
      std::string(fields[0]),
      state == kStateNames.end() ? State::kPaused : static_cast<State>(state - kStateNames.begin()),
      Uuid::parse(fields[2]).value_or(Uuid()),
      LeaderEpoch(static_cast<int32_t>(stored_number(fields[3]))),
      stored_number(fields[4]),
      stored_number(fields[5])};
}

std::string TopicMark::text() const {
  return fmt::format("{},{},{},{},{},{}", mirror, state_name(state), source_id.text(), base_epoch.value,
                     generation, since_ms);
}

std::string_view TopicMark::failure(PartitionId partition) const {
  return stored_text(configs, PartitionKey::kFailure, partition);
}

std::string_view TopicMark::divergence(PartitionId partition) const {
  return stored_text(configs, PartitionKey::kDivergence, partition);
}

std::optional<Seal> TopicMark::seal(PartitionId partition) const {
  const std::string* value = configs.find(key_of(PartitionKey::kSeal, partition));
  if (!value) return std::nullopt;
  const auto fields = stored_fields(*value, 3);
  return Seal{Offset(stored_number(fields[0])), Offset(stored_number(fields[1])),
              LeaderEpoch(static_cast<int32_t>(stored_number(fields[2])))};
}

Synced TopicMark::synced(PartitionId partition) const {
  const std::string* value = configs.find(key_of(PartitionKey::kSynced, partition));
  if (!value) return {since_ms};
  const auto fields = stored_fields(*value, 3);
  return {stored_number(fields[0]), stored_number(fields[1]), Offset(stored_number(fields[2]))};
}

Error read_only_error(std::string_view topic, const TopicMark& mark) {
  if (mark.mirror.starts_with(kRestorePrefix))
    return {ErrorCode::kPolicyViolation,
            fmt::format("Topic {} is read-only until `moldau backup restore` has finished.", topic)};
  return {ErrorCode::kPolicyViolation, fmt::format("Topic {0} is read-only, because mirror {1} copies it. "
                                                   "`moldau mirror promote {1}` makes it writable.",
                                                   topic, mark.mirror)};
}

}  // namespace moldau::mirror
