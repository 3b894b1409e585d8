// Pass: the state that the steps of one pass share, and the only place where they change a partition.
#pragma once
#include <set>
#include <string>
#include <utility>

#include "controller/healing/planner.h"
#include "controller/healing/survey.h"
#include "controller/partition/partition_changes.h"

namespace moldau::healing {

class Pass {
 public:
  Pass(const ControllerView& cluster, Memory& term_memory, Instant now);

  const PartitionRegistration& partition(const TopicPartition& which) const {
    return *view.image.partition(which);
  }
  bool is_excluded(const TopicPartition& which) const;
  // Why no move of the partition can start or be extended now, as the end of a sentence; empty if one can.
  std::string_view obstacle(const TopicPartition& which) const;
  bool has_free_slot() const;

  // Starts a move, or changes the target of a running one.
  void start(const TopicPartition& which, const Move& move);
  // Gives up the new replica at one position of a running move, if H1 and H3 allow it.
  void revert(TopicPartition which, size_t place, std::string_view why);

  void log(const TopicPartition& which, std::string_view text);
  void wait_for(std::string text) { plan.response.status.waits_for.push_back(std::move(text)); }

  const ControllerView& view;
  Memory& memory;
  const Settings settings;
  Deadlines deadlines;
  Journal journal;
  Survey survey;
  Plan<Outcome> plan;

 private:
  bool assign(const TopicPartition& which, const Move& move);

  PartitionChanges changes_;
  std::set<TopicPartition> changed_;  // each partition changes at most once in a pass
};

// The steps, in their order.
void review_moves(Pass& pass);
void replace_lost_brokers(Pass& pass);
void relieve_disks(Pass& pass);
void spread_over_racks(Pass& pass);
void fill_new_brokers(Pass& pass);
void even_out_sizes(Pass& pass);
void grow_topics(Pass& pass);  // also without auto.heal.enable

}  // namespace moldau::healing
