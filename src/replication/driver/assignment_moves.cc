// Assignment: its part in moves between log directories, and the future directories that a start finds.
#include <fmt/format.h>

#include <utility>

#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

constexpr size_t kMaxPreferredDirectories = 100'000;  // clients may name partitions that never come

}  // namespace

void Assignment::move_replica(const std::string& topic, PartitionId partition, size_t root,
                              ReplicaMoves::Done done) {
  if (p_.directories.failed(root)) return done(ErrorCode::kKafkaStorageError);
  const TopicImage* known = image_ ? image_->topic(topic) : nullptr;
  const bool exists = known && known->partition(partition);
  if (exists) {
    const TopicPartition id{known->id, partition};
    if (lost_.contains(id)) return done(ErrorCode::kKafkaStorageError);
    if (hosted_.contains(id)) return moves_.move(id, root, std::move(done));
  }
  if (preferred_.size() >= kMaxPreferredDirectories) preferred_.erase(preferred_.begin());
  preferred_[{topic, partition}] = root;
  done(exists ? ErrorCode::kReplicaNotAvailable : ErrorCode::kUnknownTopicOrPartition);
}

std::optional<DataDirectories::Place> Assignment::place_of(const TopicPartition& id) const {
  const auto at = hosted_.find(id);
  return at == hosted_.end() ? std::nullopt : std::optional(at->second.place);
}

void Assignment::checkpoint_root(size_t root, std::move_only_function<void(bool)> done) {
  checkpoint([this, root, done = std::move(done)]() mutable { done(writer_.has_written(root)); });
}

void Assignment::on_directory_changed(const TopicPartition& id) {
  if (p_.on_directory_changed) p_.on_directory_changed(*image_, id);
  checkpoint([] {});
}

bool Assignment::is_assigned(const TopicPartition& id, size_t root) const {
  if (!image_->metadata_version().directory_assignment) return true;
  const PartitionRegistration* partition = image_->partition(id);
  return partition && p_.directories.root_of(partition->directory_of(p_.self)) == root;
}

void Assignment::on_moved(const TopicPartition& id, const DataDirectories::Place& to,
                          const DataDirectories::Place& deleted) {
  int64_t delay_ms = 0;
  if (const auto at = hosted_.find(id); at != hosted_.end()) {
    at->second.place = to;
    if (image_->topic(id.topic_id)) delay_ms = options_of(image_, at->second.topic).log.file_delete_delay_ms;
    if (p_.directories.failed(to.root)) lose(id);
  }
  if (!closing_) remover_.remove(deleted, delay_ms);
}

void Assignment::discard(const DataDirectories::Place& place, io::Task renamed) {
  remover_.rename_and_remove(place, 0, nullptr, std::move(renamed));
}

// A future directory without a log beside it: the stop came between the two renames of a swap, or the source's disk was replaced.
// Returns false if there is none.
bool Assignment::promote_future(const std::shared_ptr<Step>& step, const TopicPartition& id, Hosted& hosted,
                                LogOpen& how) {
  const PartitionRegistration& registration = *step->image->partition(id);
  const auto assigned = p_.directories.root_of(registration.directory_of(p_.self));
  auto chosen = found_.take_future({hosted.topic, id.partition}, id.topic_id, assigned);
  if (!chosen) return false;
  const size_t root = chosen->root;
  FoundLog log = std::move(chosen->log);
  hosted.place = {root, partition_directory_name(hosted.topic, id.partition)};
  p_.logger.info("log", fmt::format("{}: completing the interrupted move to {}", hosted.place.name,
                                    p_.directories.root(root).root()));
  // A swap begins only after the assignment, so this copy may lack records.
  if (assigned != root && step->image->metadata_version().directory_assignment) losses_.suspect(id, hosted);
  ++step->pending;
  const DataDirectories::Place future{root, std::exchange(log.name, hosted.place.name)};
  p_.directories.promote(future, [this, step, id, hosted = std::move(hosted), how = std::move(how),
                                  log = std::move(log)](Status renamed) mutable {
    const size_t in = hosted.place.root;
    if (renamed) {
      found_.current.emplace(std::pair(hosted.topic, id.partition), FoundLogs::Entry{in, std::move(log)});
      load(step, id, std::move(hosted), std::move(how));
    } else if (!closing_) {
      lose(id);
      fail_root(in, renamed.error());
    }
    step->finish_one();
  });
  return true;
}

// After the first step.
void Assignment::restart_moves() {
  for (const auto& [which, found] : std::exchange(found_.futures, {})) {
    const auto& [root, log] = found;
    if (p_.directories.failed(root)) continue;
    const TopicPartition id{log.topic_id.value_or(Uuid()), which.second};
    if (hosted_.contains(id))
      moves_.restart(id, {root, log.name});
    else if (!log.topic_id && log.topic_id_problem.empty())
      discard({root, log.name}, [] {});  // its creation was interrupted
    else if (!is_ours(*image_, id))
      remover_.dispose(*image_, root, log, "is not assigned to this broker in the metadata");
  }
}

}  // namespace moldau
