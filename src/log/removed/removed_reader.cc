#include "log/removed/removed_reader.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "log/state/removed_names.h"
#include "log/state/segment_names.h"
#include "log/walk/batch_cursor.h"
#include "record/control_record.h"
#include "record/record_reader.h"

namespace moldau {
namespace {

template <class T>
Result<T> or_storage_error(io::IoResult<T> result) {
  if (!result) return std::unexpected(std::move(result).error().to_error());
  return std::move(*result);
}

// The batches in the ranges of one file.
class RangeCursor {
 public:
  RangeCursor(std::shared_ptr<const io::File> file, std::span<const SalvagedRange> ranges)
      : file_(std::move(file)), ranges_(ranges) {}

  Result<std::optional<BatchCursor::Found>> next() {
    TRY_ASSIGN(auto found, cursor_.next());
    if (found || ranges_.empty()) return found;
    cursor_ = BatchCursor(file_, ranges_.front().begin, ranges_.front().end);
    ranges_ = ranges_.subspan(1);
    return cursor_.next();
  }

 private:
  std::shared_ptr<const io::File> file_;
  std::span<const SalvagedRange> ranges_;
  BatchCursor cursor_{file_, 0, 0};
};

Result<RangeCursor> open_ranges(io::FileSystem& disk, const RemovedReader::File& file) {
  TRY_ASSIGN(auto opened, or_storage_error(disk.open(file.path, io::OpenMode::kRead)));
  return RangeCursor(std::move(opened), file.ranges);
}

// nullopt: the control batch ends no transaction.
std::optional<RemovedKind> outcome_of_marker(RecordReader& reader, const BatchHeader& batch) {
  std::optional<ControlType> type;
  (void)reader.for_each(batch, [&](const RecordView& record) {
    type = parse_control_key(record.key.value_or(Bytes()));
    return Visit::kStop;
  });
  if (type == ControlType::kCommit) return RemovedKind::kCommitted;
  return type == ControlType::kAbort ? std::optional(RemovedKind::kAborted) : std::nullopt;
}

}  // namespace

Status RemovedReader::add(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  const auto parsed = parse_removed_file_name(name);
  const Offset segment = parsed ? parsed->segment : offset_of_file_name(name).value_or(Offset(0));
  TRY_ASSIGN(const auto opened, or_storage_error(disk_.open(path, io::OpenMode::kRead)));
  File file;
  file.path = path;
  TRY_ASSIGN(file.bytes, or_storage_error(opened->size()));
  TRY_ASSIGN(const auto parts, or_storage_error(parts_to_keep(*opened, segment, 0, INT64_MAX)));
  file.damaged_bytes = file.bytes;
  for (const SalvagedRange& range : parts.empty() ? SalvagedPart() : parts.front()) {
    // The search may have left the end of the file unchecked.
    BatchCursor cursor(opened, range.begin, range.end);
    auto found = cursor.next();
    if (found && *found && file.ranges.empty()) file.first = (*found)->frame;
    while (found && *found) found = cursor.next();
    if (!found && found.error().code != ErrorCode::kCorruptMessage) return std::unexpected(found.error());
    if (cursor.position() > range.begin) file.ranges.push_back({range.begin, cursor.position()});
    file.damaged_bytes -= cursor.position() - range.begin;
  }
  files_.push_back(std::move(file));
  return {};
}

// Visits the batches as kCommitted or kRepeated.
Status RemovedReader::walk(const Each& each) {
  for (size_t i = 0; i < files_.size(); ++i) {
    TRY_ASSIGN(RangeCursor cursor, open_ranges(disk_, files_[i]));
    std::optional<RangeCursor> previous;
    if (i > 0 && files_[i - 1].first.base_offset == files_[i].first.base_offset) {
      TRY_ASSIGN(previous, open_ranges(disk_, files_[i - 1]));
    }
    while (true) {
      TRY_ASSIGN(const auto found, cursor.next());
      if (!found) break;
      if (previous) {
        TRY_ASSIGN(const auto twin, previous->next());
        if (!twin || !std::ranges::equal(twin->bytes, found->bytes)) previous.reset();
      }
      if (!each({i, found->frame, found->bytes, previous ? RemovedKind::kRepeated : RemovedKind::kCommitted}))
        return {};
    }
  }
  return {};
}

Status RemovedReader::find_uncommitted() {
  std::map<ProducerId, Position> open;
  Position position = 0;
  const auto give_up = [&] {
    for (const auto& [producer, first] : std::exchange(open, {}))
      uncommitted_[{producer, first}] = {position, RemovedKind::kUndecided};
  };
  RecordReader reader;
  BatchFrame last;
  TRY(walk([&](const Batch& batch) {
    ++position;
    if (batch.kind == RemovedKind::kRepeated) return true;
    if (batch.frame.base_offset != last.next_offset() || batch.frame.leader_epoch < last.leader_epoch)
      give_up();  // NoGuessedOutcome
    last = batch.frame;
    if (is_legacy(batch.bytes)) return true;
    const BatchHeader header(batch.bytes.data());
    if (!header.is_control()) {
      if (header.is_transactional()) open.try_emplace(header.producer_id(), position);
    } else if (const auto begun = open.extract(header.producer_id())) {
      const RemovedKind kind = outcome_of_marker(reader, header).value_or(RemovedKind::kUndecided);
      if (kind != RemovedKind::kCommitted) uncommitted_[{begun.key(), begun.mapped()}] = {position, kind};
    }
    return true;
  }));
  ++position;
  give_up();
  return {};
}

RemovedKind RemovedReader::kind_of(Bytes batch, Position position) const {
  if (is_legacy(batch)) return RemovedKind::kCommitted;
  const BatchHeader header(batch.data());
  if (header.is_control()) return RemovedKind::kControl;
  const auto after = uncommitted_.upper_bound({header.producer_id(), position});
  if (!header.is_transactional() || after == uncommitted_.begin()) return RemovedKind::kCommitted;
  const auto& [key, transaction] = *std::prev(after);
  return key.first == header.producer_id() && position < transaction.end ? transaction.kind
                                                                         : RemovedKind::kCommitted;
}

Status RemovedReader::read(const Each& each) {
  std::ranges::sort(files_, {}, [](const File& file) {
    return std::tie(file.first.leader_epoch, file.first.base_offset, file.bytes, file.path);
  });
  uncommitted_.clear();
  TRY(find_uncommitted());
  Position position = 0;
  return walk([&](Batch batch) {
    ++position;
    if (batch.kind != RemovedKind::kRepeated) batch.kind = kind_of(batch.bytes, position);
    return each(batch);
  });
}

}  // namespace moldau
