#include "log/parts/segment_set.h"

#include "log/removed/removed_batches.h"

namespace moldau {

size_t SegmentSet::floor(Offset offset) const {
  const auto after = std::upper_bound(segments_.begin(), segments_.end(), offset,
                                      [](Offset o, const auto& segment) { return o < segment->base; });
  return after == segments_.begin() ? 0 : static_cast<size_t>(after - segments_.begin()) - 1;
}

void SegmentSet::set_log_start(Offset offset) {
  log_start_ = offset;
  damage_.set_log_start(offset);
}

void SegmentSet::limit_offsets_to_end() {
  set_log_start(std::min(log_start_, end_));
  local_start_ = std::min(local_start_, end_);
  if (cleaned_to_) cleaned_to_ = std::min(*cleaned_to_, end_);
}

// ---- edits

Segment& SegmentSet::add(std::unique_ptr<Segment> segment) {
  bytes_ += segment->size;
  const auto place = std::ranges::upper_bound(segments_, segment->base, {}, &Segment::base);
  return **segments_.insert(place, std::move(segment));
}

Segment& SegmentSet::add_empty(Offset base, const LogOptions& options, WallMs now_ms) {
  Segment& fresh = add(std::make_unique<Segment>(base));
  fresh.growing = std::make_unique<GrowingIndexes>();
  fresh.touched_ms = fresh.created_ms = now_ms;
  fresh.max_timestamp_known = fresh.first_timestamp_known = true;
  fresh.txn_entries = 0;
  fresh.header_sum = HeaderSum();
  fresh.revision = layout_;
  fresh.jitter_ms = draw_jitter(options);
  return fresh;
}

void SegmentSet::drop_oldest(size_t dropped) {
  for (size_t i = 0; i < dropped; ++i) bytes_ -= segments_[i]->size;
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<ptrdiff_t>(dropped));
  local_start_ = std::max(local_start_, front().base);
  damage_.forget(Offset(0), front().base);
}

std::shared_ptr<const void> SegmentSet::merge(size_t first, size_t merged, std::unique_ptr<Segment> into) {
  damage_.forget(into->base, end_of(first + merged - 1));  // they were intact when they were read
  for (size_t i = first; i < first + merged; ++i) bytes_ -= segments_[i]->size;
  const auto at = segments_.begin() + static_cast<ptrdiff_t>(first);
  segments_.erase(at, at + static_cast<ptrdiff_t>(merged));
  add(std::move(into)).revision = next_layout();
  return std::exchange(readers_, std::make_shared<int>(0));
}

io::IoStatus SegmentSet::remove_from(size_t first, RemovedBatches* kept) {
  for (; count() > first; segments_.pop_back()) {
    const Segment& last = active();
    if (kept) TRY(kept->keep_segment(last.base));
    for (const std::string_view suffix : kSegmentSuffixes)
      TRY(files_.remove(offset_file_name(last.base, suffix)));
    TRY(files_.sync_names());
    bytes_ -= last.size;
    damage_.forget(last.base, kBeyondAnyOffset);
  }
  return {};
}

int64_t SegmentSet::draw_jitter(const LogOptions& options) {
  if (options.segment_jitter_ms <= 0 || options.segment_ms <= 0) return 0;
  jitter_state_ = jitter_state_ * 6364136223846793005u + 1442695040888963407u;
  const int64_t most = std::min(options.segment_jitter_ms, options.segment_ms);
  return static_cast<int64_t>((jitter_state_ >> 33) % static_cast<uint64_t>(most));
}

// ---- open files

SegmentView SegmentSet::view_of(size_t index) const {
  const Segment& segment = *segments_[index];
  SegmentView view{.base = segment.base, .end = end_of(index), .size = segment.size};
  view.swapping = segment.swapping;
  view.pin = readers_;
  if (segment.growing || segment.txn_entries != kUnknownEntries) view.txn_sum = segment.aborted.sum();
  view.header_sum = segment.header_sum;
  view.damaged = damage_.in_segment(segment.base);
  view.stale_indexes = damage_.bad_indexes().contains(segment.base);
  if (segment.files) {
    view.log = segment.files->log.open_file();
    view.offsets = segment.files->offsets.open_file();
    view.times = segment.files->times.open_file();
    view.txns = segment.files->txns.open_file();
  }
  if (segment.growing) {
    view.offset_entries = segment.growing->offsets.first(),
    view.offset_tail = segment.growing->offsets.entries();
    view.time_entries = segment.growing->times.first(), view.time_tail = segment.growing->times.entries();
    view.txn_entries = segment.growing->txns.first(), view.txn_tail = segment.growing->txns.entries();
  } else {
    view.offset_entries = segment.offset_entries, view.time_entries = segment.time_entries,
    view.txn_entries = segment.txn_entries;
  }
  return view;
}

io::IoResult<std::shared_ptr<io::File>> SegmentSet::open_slot(FileSlot& slot, const Segment& segment,
                                                              std::string_view suffix, io::OpenMode mode) {
  if (slot.open_file()) {
    slot.touch();
  } else {
    auto file = files_.disk().open(segment.path(files_.directory(), suffix), mode);
    if (!file && segment.swapping && file.error().kind == io::IoError::Kind::kNotFound)
      file = files_.disk().open(files_.path(segment.base, suffix),
                                mode);  // it has its name by now
    if (!file) return file;
    slot.put(std::move(*file), files_.cache());
  }
  if (&segment == &active() && &slot == &segment.files->log) {  // an append may follow: S4
    slot.watch_from(segment.size);
    active().unsynced_from = std::min(segment.unsynced_from, segment.size);
  }
  return slot.open_file();
}

void SegmentSet::attach_files(FileCache& cache) {
  for (auto& segment : segments_)
    if (segment->files) segment->files->log.attach(cache);
}

void SegmentSet::detach_files() {
  for (auto& segment : segments_) {
    if (std::max(segment->watched_from(), segment->unsynced_from) >= segment->size) {
      segment->files.reset();
      continue;
    }
    SegmentFiles& files = *segment->files;  // S4
    files.log.detach();
    files.offsets.close(), files.times.close(), files.txns.close();
  }
}

void SegmentSet::close_files() {
  for (auto& segment : segments_) {
    segment->files.reset();
    segment->hot_from = segment->size;  // the next file may be a copy of what the disk has returned
  }
}

}  // namespace moldau
