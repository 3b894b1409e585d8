#include "raft/repair/salvage.h"

#include <algorithm>
#include <charconv>

#include "log/state/segment_names.h"
#include "raft/integrity/intact_batches.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr std::string_view kSalvageSuffix = ".salvage";
constexpr int64_t kSalvageFileBytes = 1 << 20;  // or one batch
constexpr size_t kSalvageOffsetChars = 21;      // with the dot

struct SalvageName {
  OffsetAndEpoch after;
  Offset end;
};

std::optional<SalvageName> parse_salvage_name(std::string_view name) {
  if (!name.ends_with(kSalvageSuffix) || name.size() <= 2 * kSalvageOffsetChars) return std::nullopt;
  const auto base = offset_of_file_name(name), end = offset_of_file_name(name.substr(kSalvageOffsetChars));
  name.remove_prefix(2 * kSalvageOffsetChars);
  int32_t epoch = 0;
  if (!base || !end || std::from_chars(name.begin(), name.end(), epoch).ec != std::errc())
    return std::nullopt;
  return SalvageName{{*base, LeaderEpoch(epoch)}, *end};
}

std::string salvage_path(const std::string& directory, const SalvageName& name) {
  return directory + "/" + offset_file_name(name.after.offset, ".") + offset_file_name(name.end, ".") +
         std::to_string(name.after.epoch.value) + std::string(kSalvageSuffix);
}

// The part of `batches`, which follow `at`, that follows `log_end`.
Bytes salvage_after(Bytes batches, OffsetAndEpoch at, const OffsetAndEpoch& log_end) {
  BatchWalk walk(batches);
  while (at != log_end) {
    const NextBatch next = walk.next();
    if (next.what != BatchFound::kBatch || next.header().base_offset() != at.offset) return {};
    at = {next.header().next_offset(), next.header().leader_epoch()};
  }
  return batches.subspan(walk.position());
}

}  // namespace

io::IoStatus write_salvage(io::FileSystem& files, const std::string& directory,
                           std::span<const SurveyedBatch> batches) {
  for (size_t i = 0; i < batches.size();) {
    const SurveyedBatch& first = batches[i];
    OffsetAndEpoch after{first.base, first.is_control ? kNoLeaderEpoch : first.end.epoch};
    if (i > 0 && batches[i - 1].end.offset == first.base) after = batches[i - 1].end;
    int64_t bytes = first.size;
    for (++i; i < batches.size() && batches[i].segment == first.segment &&
              batches[i].position == first.position + bytes && bytes + batches[i].size <= kSalvageFileBytes;
         ++i)
      bytes += batches[i].size;
    TRY_ASSIGN(const auto segment, files.open(directory + "/" + offset_file_name(first.segment, kLogSuffix),
                                              io::OpenMode::kRead));
    TRY_ASSIGN(const Buffer content, read_file_part(*segment, first.position, bytes));
    TRY(files.replace(salvage_path(directory, {after, batches[i - 1].end.offset}), content));
  }
  return {};
}

io::IoResult<Salvage> read_salvage(io::FileSystem& files, const std::string& directory,
                                   const OffsetAndEpoch& log_end) {
  TRY_ASSIGN(const auto entries, files.list(directory));
  for (const io::DirectoryEntry& entry : entries) {
    const auto name = parse_salvage_name(entry.name);
    if (!name || name->end <= log_end.offset) continue;
    if (name->after.offset > log_end.offset) return Salvage{{}, name->after.offset};
    TRY_ASSIGN(const std::string content, files.read_whole(directory + "/" + entry.name));
    const Bytes batches = salvage_after(as_bytes(content), name->after, log_end);
    if (!batches.empty()) return Salvage{Buffer::copy_of(batches)};
  }
  return Salvage{};
}

io::IoStatus remove_salvage(io::FileSystem& files, const std::string& directory) {
  TRY_ASSIGN(const auto entries, files.list(directory));
  for (const io::DirectoryEntry& entry : entries)
    if (entry.name.contains(kSalvageSuffix) || entry.name.ends_with(kDamagedSnapshotSuffix))
      TRY(files.remove(directory + "/" + entry.name));
  return {};
}

}  // namespace moldau
