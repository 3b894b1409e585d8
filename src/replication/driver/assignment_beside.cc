// Assignment: the logs that are created behind the steps.
#include <utility>

#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

// Leaves room for the logs of a step.
constexpr size_t kTogether = DataDirectories::kCreatedTogether / 2;

}  // namespace

void Assignment::create_beside(size_t root) {
  Beside& beside = beside_[root];
  while (!closing_ && beside.running.size() < kTogether && !beside.queue.empty()) {
    Creation creation = std::move(beside.queue.extract(beside.queue.begin()).mapped());
    const TopicPartition id = creation.id;
    beside.running.insert(id);
    creation.how.options = options_of(image_, creation.hosted.topic).log;  // may be others since
    auto step = std::make_shared<Step>();
    step->creations.resize(p_.directories.roots());
    step->creations[root].push_back(std::move(creation));
    step->begin([this, &running = *step, root, id] {
      start_following(running);
      created_beside(root, id);
    });
    create_all(step, root);
    step->finish_one();
  }
}

void Assignment::created_beside(size_t root, const TopicPartition& id) {
  Beside& beside = beside_[root];
  beside.running.erase(id);
  if (!is_ours(*image_, id)) {
    lost_.erase(id);
    set_offline(id, false);
  }
  while (auto waiting = beside.then.extract(id)) waiting.mapped()();
  if (closing_) return idle();
  if (!offline_.empty()) retry_later();
  create_beside(root);
}

std::optional<size_t> Assignment::beside_root_of(const TopicPartition& id) const {
  for (size_t root = 0; root < beside_.size(); ++root)
    if (beside_[root].running.contains(id) || beside_[root].queue.contains(id)) return root;
  return std::nullopt;
}

// It isn't created behind the steps any more. True: it is being created just now; the step waits for that.
bool Assignment::take_from_beside(const std::shared_ptr<Step>& step, const TopicPartition& id) {
  const auto root = beside_root_of(id);
  if (!root || beside_[*root].queue.erase(id) > 0) return false;
  ++step->pending;
  beside_[*root].then.emplace(id, [step] { step->finish_one(); });
  return true;
}

std::optional<size_t> Assignment::root_of(const TopicPartition& id) const {
  const auto at = hosted_.find(id);
  if (at != hosted_.end()) return moves_.announced_root(id).value_or(at->second.place.root);
  // A loss is reported even if a full disk has refused the new log.
  if (const auto loss = unreported_.find(id); loss != unreported_.end()) return loss->second.root;
  return beside_root_of(id);
}

}  // namespace moldau
