// Assignment: collecting the partitions' offsets for the checkpoint files.
#include <algorithm>
#include <utility>

#include "replication/driver/assignment_step.h"

namespace moldau {

void Assignment::gather_offsets(std::move_only_function<void(std::vector<Offsets>)> done) {
  struct State {
    std::vector<Offsets> all;
    size_t lanes_left;
    std::move_only_function<void(std::vector<Offsets>)> done;
  };
  auto state = std::make_shared<State>(State{{}, p_.partitions.lanes(), std::move(done)});
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([this, state, &lane] {
      std::vector<Offsets> some;
      lane.for_each([&](const std::shared_ptr<Partition>& partition) {
        some.push_back({partition, partition->identity(), 0, partition->checkpointed()});
      });
      p_.lane.run([this, state, some = std::move(some)]() mutable {
        for (Offsets& offsets : some) {
          const auto hosted = hosted_.find(offsets.identity.id);
          if (hosted == hosted_.end()) continue;
          offsets.root = hosted->second.place.root;
          offsets.future_root = moves_.checkpointed_root(offsets.identity.id);
          state->all.push_back(std::move(offsets));
        }
        if (--state->lanes_left == 0) state->done(std::move(state->all));
      });
    });
  }
}

// They are the only evidence that a log is gone. The first step looks for missing logs, except for partitions that may be
// in a missing directory.
OffsetCheckpoint Assignment::unchecked_high_watermarks(size_t root) const {
  const OffsetCheckpoint& known = checkpoints_.of(root, CheckpointKind::kHighWatermark);
  if (first_) return known;
  OffsetCheckpoint unchecked;
  for (const TopicPartition& id : lost_) {
    const TopicImage* topic = image_->topic(id.topic_id);
    if (const auto at = topic ? known.find({topic->name, id.partition}) : known.end(); at != known.end())
      unchecked.insert(*at);
  }
  return unchecked;
}

std::vector<Checkpoints::Content> Assignment::checkpoint_contents(const std::set<CheckpointKind>& kinds,
                                                                  const std::vector<Offsets>& all) const {
  std::vector<Checkpoints::Content> contents(p_.directories.roots());
  for (Checkpoints::Content& content : contents)
    for (const CheckpointKind kind : kinds) content.try_emplace(kind);
  const auto put = [&](size_t root, CheckpointKind kind, const Checkpoints::Key& key, Offset offset) {
    if (kinds.contains(kind)) contents[root][kind][key] = offset;
  };
  for (size_t root = 0; root < contents.size(); ++root)
    for (const auto& [key, offset] : unchecked_high_watermarks(root))
      put(root, CheckpointKind::kHighWatermark, key, offset);
  for (const auto& [partition, identity, own_root, now, future_root] : all) {
    const Checkpoints::Key key(identity.topic, identity.id.partition);
    for (const size_t root : {own_root, future_root.value_or(own_root)}) {
      put(root, CheckpointKind::kRecoveryPoint, key, now.recovery_point);
      put(root, CheckpointKind::kHighWatermark, key, now.high_watermark);
      if (now.log_start > Offset(0)) put(root, CheckpointKind::kLogStart, key, now.log_start);
      if (now.cleaned) put(root, CheckpointKind::kCleaner, key, *now.cleaned);
      if (!future_root) break;
    }
  }
  for (const auto& [id, loss] : unreported_)  // A6
    for (const CheckpointKind kind : {CheckpointKind::kRecoveryPoint, CheckpointKind::kHighWatermark})
      put(loss.root, kind, {loss.topic, id.partition}, loss.committed);
  return contents;
}

void Assignment::checkpoint(const std::set<CheckpointKind>& kinds, io::Task done) {
  // While logs are being loaded or closed the lanes don't have them all: the files know more.
  if (closing_ || first_) return done();
  next_checkpoint_.kinds.insert(kinds.begin(), kinds.end());
  next_checkpoint_.done.push_back(std::move(done));
  run_checkpoint();
}

void Assignment::run_checkpoint() {
  if (next_checkpoint_.done.empty() || std::exchange(checkpointing_, true)) return;
  auto request = std::make_shared<CheckpointRequest>(std::exchange(next_checkpoint_, {}));
  const auto finish = [this, request] {
    for (io::Task& done : request->done) done();
    checkpointing_ = false;
    run_checkpoint();
  };
  gather_offsets([this, request, finish](std::vector<Offsets> all) {
    if (closing_) return finish();
    // A partition that waits needs all its files.
    if (std::ranges::any_of(all, [](const Offsets& offsets) { return offsets.now.request != 0; }))
      request->kinds.insert(std::begin(Checkpoints::kKinds), std::end(Checkpoints::kKinds));
    auto contents = checkpoint_contents(request->kinds, all);
    std::erase_if(all, [&](const Offsets& offsets) {
      return offsets.now.request == 0 || unreported_.contains(offsets.identity.id);
    });
    checkpoints_.write(std::move(contents), [this, request, finish, waiting = std::move(all)](
                                                const std::vector<Checkpoints::Written>& written) {
      for (const Offsets& offsets : waiting)
        report_checkpoint(offsets, written[offsets.root] == Checkpoints::Written::kYes &&
                                           offsets.future_root &&
                                           written[*offsets.future_root] != Checkpoints::Written::kYes
                                       ? Checkpoints::Written::kNo
                                       : written[offsets.root]);
      for (size_t root = 0; root < written.size() && !closing_; ++root) {
        if (written[root] == Checkpoints::Written::kYes || p_.directories.failed(root)) continue;
        if (written[root] == Checkpoints::Written::kDiskFull) hurry_removals();
        checkpoint_retry_ = p_.lane.after(from_ms(kRetryAfterShortageMs), [this] { checkpoint([] {}); });
      }
      finish();
    });
  });
}

void Assignment::report_checkpoint(const Offsets& offsets, Checkpoints::Written written) {
  if (written == Checkpoints::Written::kNo) return;
  const TopicPartition id = offsets.identity.id;
  const bool full = written == Checkpoints::Written::kDiskFull;
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(id));
  lane.lane().run([partition = offsets.partition, now = offsets.now, full] {
    if (const auto alive = partition.lock()) alive->on_checkpoint(now, !full);
  });
  if (full && offsets.now.holds_appends)
    on_no_room(id, {ErrorCode::kKafkaStorageError, "no space for the checkpoint files"});
}

// Whether the files say something of offsets that the log doesn't have: it has lost them, or a crash came between a
// truncation and its checkpoint.
bool Assignment::checkpoints_exceed(const Hosted& hosted, PartitionId partition, const Log& log) const {
  return std::ranges::any_of(Checkpoints::kKinds, [&](CheckpointKind kind) {
    const OffsetCheckpoint& offsets = checkpoints_.of(hosted.place.root, kind);
    const auto at = offsets.find({hosted.topic, partition});
    return at != offsets.end() && at->second > log.log_end();
  });
}

// A6. True if partitions may take appends again after the next checkpoint.
bool Assignment::release_losses() {
  const BrokerRegistration* own = image_->broker(p_.self);
  if (!own || own->fenced) return false;
  return !std::exchange(unreported_, {}).empty();
}

}  // namespace moldau
