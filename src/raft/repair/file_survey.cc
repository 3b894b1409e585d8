#include "raft/repair/file_survey.h"

#include <algorithm>

#include "log/state/segment_names.h"
#include "log/walk/torn_write.h"
#include "raft/driver/batch_contents.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/snapshot_store.h"
#include "raft/integrity/intact_batches.h"

namespace moldau {
namespace {

class FileSurveyor {
 public:
  FileSurveyor(io::FileSystem& files, const std::string& directory,
               const std::optional<OffsetAndEpoch>& flushed, LeaderEpoch quorum_epoch)
      : files_(files), directory_(directory), flushed_(flushed), quorum_epoch_(quorum_epoch) {}

  io::IoResult<FileSurvey> run() {
    TRY(list());
    TRY(choose_snapshot());
    for (size_t i = 0; i < segments_.size(); ++i)
      if (i + 1 == segments_.size() || segments_[i + 1] > out_.snapshot.offset) TRY(scan(segments_[i]));
    find_usable_end();
    find_flushed_end();
    if (out_.lacks_records()) note_flaw(directory_, "flushed records are missing");
    return std::move(out_);
  }

 private:
  io::IoStatus list() {
    TRY_ASSIGN(const auto entries, files_.list(directory_));
    for (const io::DirectoryEntry& entry : entries) {
      if (const auto id = parse_snapshot_name(entry.name)) snapshots_.push_back(*id);
      const auto offset = offset_of_file_name(entry.name);
      if (offset && entry.name == offset_file_name(*offset, kLogSuffix)) segments_.push_back(*offset);
      if (offset && entry.name == offset_file_name(*offset, kSnapshotSuffix)) closed_at_ = *offset;
    }
    return {};
  }

  io::IoStatus choose_snapshot() {
    for (; !snapshots_.empty(); snapshots_.pop_back()) {
      const OffsetAndEpoch id = snapshots_.back();
      if (const auto info = describe_snapshot(files_, directory_, id); info && !out_.voters)
        out_.voters = info->voters.voters;
      if (id == kBootstrapSnapshot) break;
      const std::string path = directory_ + "/" + snapshot_name(id);
      TRY_ASSIGN(const std::string flaw, find_snapshot_flaw(files_, path));
      if (flaw.empty()) {
        out_.snapshot = id;
        break;
      }
      note_flaw(path, flaw);
      out_.damaged_snapshots.push_back(path);
      note_flushed(id);
    }
    return {};
  }

  io::IoStatus scan(Offset segment) {
    path_ = directory_ + "/" + offset_file_name(segment, kLogSuffix);
    TRY_ASSIGN(const auto file, files_.open(path_, io::OpenMode::kRead));
    segment_ = next_ = segment;
    position_ = 0;
    const auto visit = [this](int64_t position, const BatchHeader& header) { on_batch(position, header); };
    TRY_ASSIGN(const int64_t size, walk_metadata_file(*file, segment, PageCache::kUse, visit));
    if (size > position_) note_gap(size);
    if (first_gap_ && first_gap_->segment == segment) judge_gap(*file, *first_gap_, size);
    return {};
  }

  // FlushedEnd may lag after a power loss. Bytes that no torn write explains may have been acknowledged all the same.
  void judge_gap(const io::File& file, const DamagedRange& gap, int64_t size) {
    if (gap.end_byte == size) {
      const auto head = read_file_part(file, gap.begin_byte, kBatchHeaderSize);
      const auto frame = head ? parse_batch_frame(Bytes(*head)) : std::nullopt;
      if (!frame || gap.begin_byte + frame->size != size) return;
    }
    if (flushed_ && !looks_torn(file, gap).value_or(true)) damaged_at_ = gap.first;
  }

  // A batch that is left out becomes part of a gap.
  void on_batch(int64_t position, const BatchHeader& header) {
    const Offset base = header.base_offset();
    if (position == position_ ? base != next_ : (base <= next_ || base - segment_ > INT32_MAX)) return;
    const SurveyedBatch batch{segment_,
                              position,
                              static_cast<int64_t>(header.size()),
                              base,
                              {header.next_offset(), header.leader_epoch()},
                              header.is_control()};
    if (flushed_ && batch.end.offset <= flushed_->offset &&
        batch.end.epoch > std::max(flushed_->epoch, quorum_epoch_))
      return;
    if (last_ && last_->end.offset == base &&
        !may_follow_epoch(last_->end.epoch, batch.end.epoch, batch.is_control))
      return on_wrong_epoch(batch);
    if (position != position_) note_gap(position);
    position_ = position + batch.size;
    next_ = batch.end.offset;
    last_ = batch;
    if (next_ <= out_.snapshot.offset) return;
    out_.batches.push_back(batch);
    (void)visit_control_batches(batch.is_control ? header.bytes() : Bytes(),
                                [this](const BatchHeader&, const RecordView& record) {
                                  if (auto voters = parse_voters(record); voters && *voters)
                                    out_.voters = std::move(*voters);
                                  return Status();
                                });
  }

  // No torn write does this. After a control batch, either of the two epochs may be the wrong one.
  void on_wrong_epoch(const SurveyedBatch& batch) {
    if (last_->is_control && !out_.batches.empty()) out_.batches.pop_back();
    note_flushed(
        {batch.end.offset, out_.batches.empty() ? out_.snapshot.epoch : out_.batches.back().end.epoch});
  }

  void note_gap(int64_t end_byte) {
    if (!first_gap_ && next_ >= out_.snapshot.offset)
      first_gap_ = DamagedRange{next_, next_, segment_, position_, end_byte, {}};
    note_flaw(path_, "no intact batch at byte " + std::to_string(position_));
    out_.damaged_before_snapshot |= next_ < out_.snapshot.offset;
  }

  void note_flaw(const std::string& file, const std::string& cause) {
    if (!out_.cause.empty()) return;
    out_.file = file;
    out_.cause = cause;
  }

  void note_flushed(const OffsetAndEpoch& end) {
    if (is_up_to_date(end, out_.flushed_end)) out_.flushed_end = end;
  }

  void find_usable_end() {
    out_.usable_end = out_.snapshot;
    for (const SurveyedBatch& batch : out_.batches) {
      const bool begins_epoch = batch.is_control || batch.base == Offset(0);
      if (batch.base != out_.usable_end.offset ||
          !may_follow_epoch(out_.usable_end.epoch, batch.end.epoch, begins_epoch))
        return;
      out_.usable_end = batch.end;
      ++out_.usable;
    }
  }

  void find_flushed_end() {
    if (flushed_) note_flushed(*flushed_);
    if (!segments_.empty() && segments_.front() > out_.snapshot.offset) {  // a snapshot or a segment is gone
      const bool epoch_unknown = out_.batches.empty() && out_.flushed_end.offset < segments_.front();
      note_flushed(
          {segments_.front(), std::max(out_.snapshot.epoch, epoch_unknown ? quorum_epoch_ : LeaderEpoch(0))});
    }
    if (damaged_at_ == out_.usable_end.offset)
      note_flushed({out_.usable_end.offset + int64_t{1}, out_.usable_end.epoch});
    // A power loss may keep a later page and lose an earlier one, so intact batches after a gap don't prove damage by themselves.
    const bool may_be_torn = flushed_ && !out_.lacks_records() && closed_at_ <= out_.usable_end.offset;
    if (may_be_torn || out_.usable == out_.batches.size()) return;
    const OffsetAndEpoch last = out_.batches.back().end;
    note_flushed({last.offset, std::min(last.epoch, std::max(quorum_epoch_, out_.usable_end.epoch))});
  }

  io::FileSystem& files_;
  const std::string& directory_;
  const std::optional<OffsetAndEpoch> flushed_;
  const LeaderEpoch quorum_epoch_;
  std::vector<OffsetAndEpoch> snapshots_;
  std::vector<Offset> segments_;
  Offset closed_at_{
      0};  // of the last producer snapshot: a roll or a clean stop has flushed the log up to there
  std::optional<DamagedRange> first_gap_;  // after the snapshot
  std::optional<Offset> damaged_at_;       // its offset, unless it may be a torn write
  FileSurvey out_;

  std::string path_;  // of the segment that is being scanned
  Offset segment_;
  int64_t position_ = 0;  // after its last accepted batch
  Offset next_;
  std::optional<SurveyedBatch> last_;
};

}  // namespace

io::IoResult<FileSurvey> survey_metadata_files(io::FileSystem& files, const std::string& directory,
                                               const std::optional<OffsetAndEpoch>& flushed,
                                               LeaderEpoch quorum_epoch) {
  return FileSurveyor(files, directory, flushed, quorum_epoch).run();
}

}  // namespace moldau
