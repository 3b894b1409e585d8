// Adds replicas to the topics that have a goal (controller/configs/replica_goals.h), one to a partition at a time.
#include <fmt/format.h>

#include <algorithm>

#include "controller/configs/replica_goals.h"
#include "controller/healing/pass.h"

namespace moldau::healing {
namespace {

// A broker's disks are unknown until its first heartbeat of this term.
bool can_get_replicas(const SurveyedBroker& broker) {
  return broker.accepts && !broker.disks.empty();
}

// One in `factor` new replicas becomes the preferred leader, so that the first broker does not lead everything.
// The topic's id spreads the topics that have few partitions.
bool is_turn_to_lead(const TopicPartition& which, size_t factor) {
  return ((which.topic_id.low % factor) + static_cast<size_t>(which.partition.value)) % factor == 0;
}

class Growth {
 public:
  explicit Growth(Pass& pass)
      : pass_(pass),
        free_slots_(static_cast<int64_t>(pass.settings.max_growth_moves) - std::ssize(pass.journal.moves)) {}

  void grow(const TopicImage& topic, int32_t goal) {
    bool has_reached = true;
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (std::ssize(p.replicas) - std::ssize(p.adding_replicas) >= goal) return;
      has_reached = false;
      if (free_slots_ > 0 && !p.is_reassigning() && pass_.obstacle({topic.id, index}).empty())
        add_replica({topic.id, index}, p);
    });
    if (has_reached) end_replica_goal(pass_.plan.records, pass_.view.image, topic.id);
  }

  int64_t without_space() const { return without_space_; }

 private:
  void add_replica(const TopicPartition& which, const PartitionRegistration& p) {
    const Survey& survey = pass_.survey;
    Move move{Reason::kGrowth, p.replicas.to_vector(), {}};
    const size_t place = is_turn_to_lead(which, p.replicas.size() + 1) ? 0 : p.replicas.size();
    move.original.insert(move.original.begin() + static_cast<ptrdiff_t>(place), kNoReplica);
    bool lacks_space = false;
    const auto chosen = survey.choose(which, move.original, place, [&](int32_t id) -> std::optional<int> {
      if (!can_get_replicas(survey.broker(id))) return std::nullopt;
      const Space space = survey.space_with(id, which);
      lacks_space = lacks_space || space > Space::kFilling;
      if (space > Space::kFilling) return std::nullopt;
      return (space == Space::kFilling ? 2 : 0) + (survey.shares_rack(move.original, place, id) ? 1 : 0);
    });
    if (!chosen && lacks_space) ++without_space_;
    if (!chosen) return;
    move.target = move.original;
    move.target[place] = *chosen;
    pass_.start(which, move);
    --free_slots_;
  }

  Pass& pass_;
  int64_t free_slots_;
  int64_t without_space_ = 0;
};

}  // namespace

bool has_replica_goals(const ClusterImage& image) {
  const ConfigValues* goals = image.configs(kReplicaGoalsResource.type, kReplicaGoalsResource.name);
  return goals && !goals->empty() && image.brokers().size() > 1 &&
         defaults_in_force(image) != Defaults::kKafka;
}

void grow_topics(Pass& pass) {
  const ClusterImage& image = pass.view.image;
  if (!has_replica_goals(image)) return;
  Growth growth(pass);
  image.configs(kReplicaGoalsResource.type, kReplicaGoalsResource.name)
      ->for_each([&](const std::string& key, const std::string& /*value*/) {
        const Uuid id = Uuid::parse(key).value_or(Uuid());
        if (const TopicImage* topic = image.topic(id))
          growth.grow(*topic, replica_goal(image, id).value_or(0));
        else  // a controller of another release has deleted it
          add_config_record(pass.plan.records, kReplicaGoalsResource, key, std::nullopt);
      });
  if (growth.without_space() > 0)
    pass.wait_for(
        fmt::format("{} partition(s) could have another replica, but the other brokers lack disk space",
                    growth.without_space()));
}

}  // namespace moldau::healing
