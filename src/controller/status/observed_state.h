// ObservedState: the derived state of the controller, and what it remembers for whoever watches it: the last transitions, the
// operations that run, and the vacancies. Pure. Owner: the controller's lane.
#pragma once
#include "controller/partition/lost_end_records.h"
#include "controller/state/derived_state.h"
#include "controller/status/election_counts.h"
#include "controller/status/running_operations.h"
#include "controller/status/transition_ring.h"
#include "controller/status/vacancies.h"

namespace moldau {

class ObservedState : public DerivedState {
 public:
  const TransitionRing& transitions() const { return transitions_; }
  TransitionRing& transitions() { return transitions_; }
  const RunningOperations& operations() const { return operations_; }
  RunningOperations& operations() { return operations_; }
  const Vacancies& vacancies() const { return vacancies_; }
  Vacancies& vacancies() { return vacancies_; }
  metrics::ElectionCounts log_end_elections() const { return elections_; }

  // Before a record is replayed, which stays valid meanwhile.
  void begin_record(Bytes record, Offset offset, WallMs at, const Cause& cause) {
    transitions_.begin(record, offset, at, cause);
    offset_ = offset;
  }
  void rebuild(const ClusterImage& image) {
    DerivedState::rebuild(image);
    transitions_.clear();
    operations_.rebuild(image, now());
    vacancies_.rebuild(image, index());
    elections_ = {};
  }

  // ImageObserver
  void on_topic_deleted(const TopicImage& topic) override {
    DerivedState::on_topic_deleted(topic);
    transitions_.note_deleted(topic);
    operations_.note_deleted(topic, offset_, now());
    vacancies_.note_deleted(topic);
  }
  void on_partition(const TopicImage& topic, PartitionId partition, const PartitionRegistration* before,
                    const PartitionRegistration& after) override {
    DerivedState::on_partition(topic, partition, before, after);
    const TopicPartition which{topic.id, partition};
    transitions_.note(which, before, after);
    operations_.note(which, before, after, offset_, now());
    vacancies_.note(topic, partition, before, after);
    if (before && before->awaits_log_ends() && after.has_leader())
      ++(after.slack > 0 ? elections_.clean : elections_.unclean);
    if (before && is_unclean_election(*before, after)) ++elections_.all_unclean;
  }
  void on_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) override {
    transitions_.note_broker(id, before, after);
  }
  void on_replaced(const ClusterImage& image) override { rebuild(image); }

 private:
  TransitionRing transitions_;
  RunningOperations operations_;
  Vacancies vacancies_;
  metrics::ElectionCounts elections_;
  Offset offset_{-1};
};

}  // namespace moldau
