#include "raft/repair/file_repair.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/cluster_metadata.h"
#include "log/manifest/manifest_format.h"
#include "log/state/checkpoint_files.h"
#include "log/state/segment_names.h"
#include "raft/driver/raft_directory.h"
#include "raft/integrity/flushed_end.h"
#include "raft/integrity/intact_batches.h"
#include "raft/repair/salvage.h"

namespace moldau {
namespace {

constexpr int64_t kSegmentCopyBytes = 1 << 20;
// Apache Kafka and older releases, too, discard the first kind of file and complete the second.
constexpr std::string_view kCopyBegun = ".log.cleaned";
constexpr std::string_view kCopyComplete = ".log.swap";

template <class Value>
Result<Value> as_storage_result(io::IoResult<Value> result) {
  if (!result) return std::unexpected(std::move(result).error().to_error());
  if constexpr (std::is_void_v<Value>)
    return {};
  else
    return std::move(*result);
}

class SegmentEditor {
 public:
  SegmentEditor(io::FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  io::IoStatus complete_interrupted_copy() {
    TRY_ASSIGN(const auto entries, files_.list(directory_));
    for (const io::DirectoryEntry& entry : entries)
      if (const auto base = offset_of_file_name(entry.name); base && entry.name.ends_with(kCopyComplete))
        TRY(install_copy(*base));
    return {};
  }

  // Removes everything after `usable`.
  io::IoStatus truncate(std::span<const SurveyedBatch> usable) {
    TRY(files_.remove_all(directory_ + "/" + std::string(kManifestFile)));
    if (usable.empty()) return remove_before(Offset(INT64_MAX));
    const SurveyedBatch& last = usable.back();
    TRY(remove_segments(last.segment + int64_t{1}, Offset(INT64_MAX)));
    TRY_ASSIGN(const auto file, files_.open(path(last.segment, kLogSuffix), io::OpenMode::kReadWrite));
    TRY(file->truncate(last.position + last.size));
    return file->sync();
  }

  io::IoStatus start_at(const SurveyedBatch& first) {
    if (first.segment == first.base) return remove_before(first.base);
    TRY_ASSIGN(const auto from, files_.open(path(first.segment, kLogSuffix), io::OpenMode::kRead));
    TRY_ASSIGN(const auto to, files_.open(path(first.base, kCopyBegun), io::OpenMode::kTruncate));
    for (int64_t copied = 0;;) {
      TRY_ASSIGN(const Buffer part, read_file_part(*from, first.position + copied, kSegmentCopyBytes));
      if (part.empty()) break;
      TRY(to->write_at(copied, Bytes(part)));
      copied += static_cast<int64_t>(part.size());
    }
    TRY(to->sync());
    TRY(files_.rename(path(first.base, kCopyBegun), path(first.base, kCopyComplete)));
    return install_copy(first.base);
  }

 private:
  std::string path(Offset base, std::string_view suffix) const {
    return directory_ + "/" + offset_file_name(base, suffix);
  }

  io::IoStatus install_copy(Offset base) {
    TRY(files_.sync_dir(directory_));
    TRY(remove_before(base));
    TRY(files_.rename(path(base, kCopyComplete), path(base, kLogSuffix)));
    return files_.sync_dir(directory_);
  }

  io::IoStatus remove_before(Offset end) {
    // It has no checksum, so it may be what is damaged. Opening the log rebuilds it.
    TRY(files_.remove_all(directory_ + "/" + std::string(kLeaderEpochFile)));
    return remove_segments(Offset(0), end);
  }

  io::IoStatus remove_segments(Offset from, Offset end) {
    TRY_ASSIGN(const auto entries, files_.list(directory_));
    for (const io::DirectoryEntry& entry : entries) {
      const auto base = offset_of_file_name(entry.name);
      const auto has = [&](std::string_view suffix) { return entry.name.ends_with(suffix); };
      if (!base || *base < from || *base >= end) continue;
      if (has(kSnapshotSuffix) || std::ranges::any_of(kSegmentSuffixes, has))
        TRY(files_.remove(directory_ + "/" + entry.name));
      if (has(kLogSuffix)) TRY(files_.sync_dir(directory_));  // a power loss must leave no hole
    }
    return files_.sync_dir(directory_);
  }

  io::FileSystem& files_;
  const std::string directory_;
};

bool has_only_copy(const RaftOptions& options, const FileSurvey& survey, const ElectionState& election) {
  if (election.leader != kNoBroker && election.leader != options.node_id) return false;
  // The snapshot that is lost may have had more voters than the records that are left.
  if (survey.usable_end.offset == Offset(0) && options.bootstrap.size() > 1) return false;
  return survey.voters.value_or(options.voters).is_only({options.node_id, options.directory_id});
}

ports::Damage surveyed_damage(const FileSurvey& survey) {
  Offset first(0), end = survey.snapshot.offset;
  if (survey.lacks_records()) {
    first = survey.usable_end.offset;
    end = survey.usable < survey.batches.size() ? survey.batches[survey.usable].base
                                                : survey.flushed_end.offset;
  }
  return {std::string(kClusterMetadataTopic), PartitionId(0), first,
          std::max(first, end - int64_t{1}),  survey.file,    survey.cause};
}

// What must be durable before the log is truncated.
io::IoStatus preserve_lost_end(io::FileSystem& files, const std::string& directory,
                               const FileSurvey& survey) {
  TRY_ASSIGN(const FlushedEnd stored, FlushedEnd::open(files, directory));
  if (!stored.sync() || stored.get() != survey.flushed_end)
    TRY(replace_flushed_end(files, directory, survey.flushed_end));
  return write_salvage(files, directory, std::span(survey.batches).subspan(survey.usable));
}

io::IoStatus apply_survey(io::FileSystem& files, const RaftOptions& options, const FileSurvey& survey) {
  const std::string directory = raft_directory(options.metadata_log_dir);
  if (survey.lacks_records()) {
    io::IoStatus preserved = preserve_lost_end(files, directory, survey);
    const bool is_broker = options.own_endpoints.empty();  // no commit has counted on its copy
    if (!preserved && !(is_broker && preserved.error().kind == io::IoError::Kind::kNoSpace)) return preserved;
  }
  for (const std::string& path : survey.damaged_snapshots)
    TRY(files.rename(path, path + std::string(kDamagedSnapshotSuffix)));
  SegmentEditor segments(files, directory);
  TRY(segments.truncate(std::span(survey.batches).first(survey.usable)));
  return survey.usable > 0 ? segments.start_at(survey.batches.front()) : io::IoStatus();
}

}  // namespace

std::string describe_metadata_damage(const ports::Damage& damage) {
  return fmt::format("the metadata log is damaged in offsets {} to {} ({}: {})", damage.first.value,
                     damage.last.value, damage.file, damage.cause);
}

Result<std::optional<ports::Damage>> repair_metadata_files(io::Runtime& runtime, const RaftOptions& options,
                                                           const std::optional<OffsetAndEpoch>& flushed) {
  io::FileSystem& files = runtime.files();
  const std::string directory = raft_directory(options.metadata_log_dir);
  TRY_ASSIGN(const bool exists, as_storage_result(files.exists(directory)));
  if (!exists && !flushed) return std::nullopt;
  TRY(as_storage_result(SegmentEditor(files, directory).complete_interrupted_copy()));
  TRY_ASSIGN(const auto state, read_election_state(files, options.metadata_log_dir));
  const ElectionState election = state.value_or(ElectionState{});
  TRY_ASSIGN(const auto stored, as_storage_result(read_flushed_end(files, directory)));
  TRY_ASSIGN(const FileSurvey survey, as_storage_result(survey_metadata_files(
                                          files, directory, flushed ? flushed : stored, election.epoch)));

  std::optional<ports::Damage> damage;
  if (survey.lacks_records() || survey.damaged_before_snapshot || !survey.damaged_snapshots.empty())
    damage = surveyed_damage(survey);
  if (survey.lacks_records() && has_only_copy(options, survey, election))
    return fail(
        ErrorCode::kKafkaStorageError,
        describe_metadata_damage(*damage) +
            ", and no other voter has a copy. The log was left as it is. Run `moldau quorum recover` to "
            "compare it with the brokers' copies, or `moldau metadata restore` with a backup");
  if (damage)
    runtime.logger().warn(
        "raft", describe_metadata_damage(*damage) + (survey.lacks_records()
                                                         ? "; fetching the records from other nodes"
                                                         : "; this node's other files replace that part"));
  if (damage || flushed) TRY(as_storage_result(apply_survey(files, options, survey)));
  if (!damage && !flushed) (void)remove_salvage(files, directory);  // a crash may have left some
  return damage;
}

}  // namespace moldau
