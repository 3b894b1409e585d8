#include "log/manifest/manifest_format.h"

#include <fmt/format.h>
#include <charconv>

#include "log/manifest/side_file.h"
#include "log/state/mark_names.h"
#include "log/state/segment_names.h"

namespace moldau {

namespace {

constexpr SideFileKind kManifestKind{"manifest", 1};
constexpr std::string_view kManifestMarkSuffix = ".manifest.cleaned";
// Kafka takes the number for an offset, and discards the .swap files from there on.
constexpr int64_t kFirstMarkNumber = 9'000'000'000'000'000'000;

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

bool parse_manifest_line(std::string_view key, std::string_view values, ManifestSlot& slot) {
  LogManifest& manifest = slot.manifest;
  if (key == "topic") {
    const auto id = Uuid::parse(values);
    manifest.topic_id = id.value_or(Uuid());
    return id.has_value();
  }
  std::array<int64_t, 5> n{};
  size_t count = 0;
  for (; count < n.size() && !values.empty(); ++count) {
    const std::string_view word = take_until(values, ' ');
    if (std::from_chars(word.begin(), word.end(), n[count]).ec != std::errc()) return false;
  }
  if (key == "segment")
    manifest.segments.push_back(
        {Offset(n[0]), n[1], n[2] < 0 ? std::nullopt : std::optional(static_cast<uint32_t>(n[2])),
         count < 5 ? std::nullopt : std::optional(HeaderSum{static_cast<uint32_t>(n[3]), n[4]})});
  else if (key == "epoch")
    manifest.state.epochs.push_back({LeaderEpoch(static_cast<int32_t>(n[0])), Offset(n[1])});
  else if (key == "sequence")
    slot.sequence = n[0], slot.unsynced = n[1];
  else if (key == "start")
    manifest.state.log_start = Offset(n[0]), manifest.state.local_start = Offset(n[1]);
  else if (key == "end")
    manifest.end = Offset(n[0]), manifest.truncated = n[1] != 0;
  else if (key == "cleaned")
    manifest.state.cleaned_to = Offset(n[0]);
  else if (key == "damage")
    manifest.state.damage.push_back({n[0], n[1], n[2], n[3]});
  else
    return false;
  return true;
}

std::optional<ManifestSlot> parse_manifest_slot(std::string_view content) {
  auto payload = unseal_side_file(kManifestKind, content);
  if (!payload) return std::nullopt;
  ManifestSlot slot;
  while (!payload->empty() && !slot.manifest.restart) {
    std::string_view line = take_until(*payload, '\n');
    const std::string_view key = take_until(line, ' ');
    if (key == "restart")
      slot.manifest.restart = *payload;
    else if (!parse_manifest_line(key, line, slot))
      return std::nullopt;
  }
  return slot;
}

}  // namespace

std::string format_manifest_slot(const ManifestSlot& slot) {
  const LogManifest& manifest = slot.manifest;
  const ListedState& state = manifest.state;
  std::string text = fmt::format("sequence {} {}\ntopic {}\nstart {} {}\nend {} {:d}\n", slot.sequence,
                                 slot.unsynced, manifest.topic_id.text(), state.log_start.value,
                                 state.local_start.value, manifest.end.value, manifest.truncated);
  const auto out = std::back_inserter(text);
  if (state.cleaned_to) fmt::format_to(out, "cleaned {}\n", state.cleaned_to->value);
  for (const ListedSegment& segment : manifest.segments) {
    fmt::format_to(out, "segment {} {} {}", segment.base.value, segment.size,
                   segment.txn_sum ? int64_t{*segment.txn_sum} : -1);
    if (segment.header_sum)
      fmt::format_to(out, " {} {}", segment.header_sum->checksum, segment.header_sum->offsets);
    text += '\n';
  }
  for (const EpochEntry& entry : state.epochs)
    fmt::format_to(out, "epoch {} {}\n", entry.epoch.value, entry.start.value);
  for (const DamageRow& row : state.damage) fmt::format_to(out, "damage {}\n", fmt::join(row, " "));
  if (manifest.restart) text += "restart\n" + *manifest.restart;
  return seal_side_file(kManifestKind, text);
}

std::optional<ManifestSlot> parse_manifest_file(std::string_view content) {
  auto first = parse_manifest_slot(content.substr(0, content.size() / 2));
  auto second = parse_manifest_slot(content.substr(content.size() / 2));
  if (!first ||
      (second && std::pair(second->sequence, second->unsynced) > std::pair(first->sequence, first->unsynced)))
    return second;
  return first;
}

ManifestMark ManifestMark::of(const ManifestSlot& slot) {
  const std::vector<ListedSegment>& listed = slot.manifest.segments;
  return {slot.sequence, slot.manifest.state.log_start, listed.front().base, listed.back().base,
          std::ssize(listed)};
}

std::string manifest_mark_name(const ManifestMark& mark) {
  return mark_file_name(
      kFirstMarkNumber + mark.sequence,
      {mark.log_start.value, mark.first_segment.value, mark.last_segment.value, mark.segments},
      kManifestMarkSuffix);
}

std::optional<ManifestMark> parse_manifest_mark_name(std::string_view name) {
  const auto number = name.ends_with(kManifestMarkSuffix) ? offset_of_file_name(name) : std::nullopt;
  if (!number || number->value < kFirstMarkNumber) return std::nullopt;
  ManifestMark mark{.sequence = number->value - kFirstMarkNumber};
  if (!parse_mark_fields(
          name, {&mark.log_start.value, &mark.first_segment.value, &mark.last_segment.value, &mark.segments}))
    return std::nullopt;
  return manifest_mark_name(mark) == name ? std::optional(mark) : std::nullopt;
}

}  // namespace moldau
