#include "replication/logs/checkpoint_writer.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "replication/logs/lane_survey.h"

namespace moldau {
namespace {

// `content` has a key for each kind of file that the round writes.
void put_entry(Checkpoints::Content& content, CheckpointKind kind, const LogName& name,
               std::optional<Offset> offset) {
  if (offset && content.contains(kind)) content[kind][name] = *offset;
}

}  // namespace

void CheckpointWriter::stop() {
  running_ = false;
  retry_timer_.cancel();
}

void CheckpointWriter::write(const std::set<CheckpointKind>& kinds, io::Task done) {
  ASSERT(p_.lane.inside(), "checkpoints belong to the control lane");
  if (!running_) return done();
  next_.kinds.insert(kinds.begin(), kinds.end());
  next_.done.push_back(std::move(done));
  begin_round();
}

void CheckpointWriter::begin_round() {
  if (next_.done.empty() || std::exchange(in_round_, true)) return;
  const auto round = std::make_shared<Round>(std::exchange(next_, {}));
  const auto read = [](PartitionLane& lane) {
    std::vector<Offsets> all;
    all.reserve(lane.size());
    lane.for_each([&](const std::shared_ptr<Partition>& partition) {
      all.push_back({partition, partition->identity().id, partition->checkpoint().offsets()});
    });
    return all;
  };
  survey_lanes<std::vector<Offsets>>(
      p_.lane, p_.partitions, stall_timer_, read,
      [this, round](LaneOffsets lanes) { write_round(round, std::move(lanes)); });
}

void CheckpointWriter::write_round(const std::shared_ptr<Round>& round, LaneOffsets lanes) {
  if (!running_) return end_round(*round);
  auto all = contents(*round, std::move(lanes));
  round->written.resize(roots_.size());
  stall_timer_ =
      p_.lane.after(kStalledAfter, [this, weak = std::weak_ptr(round)] { end_round(*weak.lock()); });
  for (size_t root = 0; root < roots_.size(); ++root) {
    if (std::exchange(roots_[root].writing, true)) {
      on_written(*round, root, Checkpoints::Written::kNo);
      continue;
    }
    p_.files.write(root, std::move(all[root]), [this, round, root](Checkpoints::Written written) {
      roots_[root].writing = false;
      on_written(*round, root, written);
    });
  }
}

std::vector<size_t> CheckpointWriter::roots_of(const TopicPartition& id, const HostedLog& log) const {
  const auto target = p_.moves.checkpointed_root(id);
  return target ? std::vector{log.place.root, *target} : std::vector{log.place.root};
}

// The entries that no lane has reported: those of logs that are not open, and those of stalled lanes.
std::vector<Checkpoints::Content> CheckpointWriter::kept_contents(const Round& round,
                                                                  const LaneOffsets& lanes) const {
  std::vector<Checkpoints::Content> out(roots_.size());
  for (size_t root = 0; root < out.size(); ++root) {
    for (const CheckpointKind kind : round.kinds) out[root].try_emplace(kind);
    for (const auto& [name, offset] : p_.unchecked_high_watermarks(root))
      put_entry(out[root], CheckpointKind::kHighWatermark, name, offset);
  }
  for (const auto& [id, replica] : p_.replicas.all()) {
    const HostedLog& log = replica.log;
    if (replica.state != LogState::kHosted || lanes[log.lane]) continue;
    const LogName name(log.topic, id.partition);
    for (const size_t root : roots_of(id, log))
      for (const CheckpointKind kind : round.kinds)
        put_entry(out[root], kind, name, p_.files.find(root, kind, name));
  }
  return out;
}

// Also fills in the partitions that wait for the round.
std::vector<Checkpoints::Content> CheckpointWriter::contents(Round& round, LaneOffsets lanes) const {
  std::vector<Offsets> all;
  for (auto& lane : lanes) {
    round.complete = round.complete && lane;
    if (lane) std::ranges::move(*lane, std::back_inserter(all));
  }
  // If a partition waits for this round, every kind of file is written, because it needs all its offsets stored.
  if (std::ranges::any_of(all, [](const Offsets& offsets) { return offsets.now.request != 0; }))
    round.kinds.insert(std::begin(Checkpoints::kKinds), std::end(Checkpoints::kKinds));
  std::vector<Checkpoints::Content> out = kept_contents(round, lanes);
  for (Offsets& offsets : all) {
    const HostedLog* hosted = p_.replicas.hosted(offsets.id);
    if (!hosted) continue;
    const LogName name(hosted->topic, offsets.id.partition);
    offsets.roots = roots_of(offsets.id, *hosted);
    for (const size_t root : offsets.roots) {
      put_entry(out[root], CheckpointKind::kRecoveryPoint, name, offsets.now.recovery_point);
      put_entry(out[root], CheckpointKind::kHighWatermark, name, offsets.now.high_watermark);
      if (offsets.now.log_start > Offset(0) || offsets.now.tiered)
        put_entry(out[root], CheckpointKind::kLogStart, name, offsets.now.log_start);
      put_entry(out[root], CheckpointKind::kCleaner, name, offsets.now.cleaned);
    }
    if (offsets.now.request != 0 && !p_.unreported.contains(offsets.id))
      round.waiting.push_back(std::move(offsets));
  }
  return out;
}

// Also after the round has ended without this directory.
void CheckpointWriter::on_written(Round& round, size_t root, Checkpoints::Written written) {
  round.written[root] = written;
  const auto has_result = [&](size_t each) { return round.written[each].has_value(); };
  for (const Offsets& offsets : round.waiting)
    if (std::ranges::find(offsets.roots, root) != offsets.roots.end() &&
        std::ranges::all_of(offsets.roots, has_result))
      notify(offsets, round);
  if (written == Checkpoints::Written::kDiskFull && running_) p_.on_disk_full();
  if (std::ranges::all_of(round.written, [](const auto& each) { return each.has_value(); })) end_round(round);
}

void CheckpointWriter::notify(const Offsets& offsets, const Round& round) {
  const bool full = round.written[offsets.roots.front()] == Checkpoints::Written::kDiskFull;
  const auto is_written = [&](size_t root) { return round.written[root] == Checkpoints::Written::kYes; };
  if (!full && !std::ranges::all_of(offsets.roots, is_written)) return;
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(offsets.id));
  lane.lane().run([partition = offsets.partition, now = offsets.now, full] {
    if (const auto alive = partition.lock()) alive->checkpoint().on_checkpoint(now, !full);
  });
  if (full && offsets.now.holds_appends) p_.on_appends_held(offsets.id);
}

void CheckpointWriter::end_round(Round& round) {
  if (std::exchange(round.over, true)) return;
  auto callbacks = std::exchange(round.done, {});
  bool again = !round.complete;
  for (size_t root = 0; root < round.written.size(); ++root) {
    roots_[root].written = round.complete && round.written[root] == Checkpoints::Written::kYes;
    again = again || (!roots_[root].written && !p_.directories.failed(root));
  }
  stall_timer_.cancel();
  if (again && running_)
    retry_timer_ = p_.lane.after(from_ms(kRetryAfterShortageMs), [this] { write_all([] {}); });
  for (io::Task& done : callbacks) done();
  in_round_ = false;
  begin_round();
}

}  // namespace moldau
