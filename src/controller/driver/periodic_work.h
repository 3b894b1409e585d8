// PeriodicWork: what the active controller does unasked: elections of preferred leaders, unclean elections of
// topics that allow them, placeholders that are filled, expired delegation tokens that are removed; and what it tells of: partitions whose election a person has to ask for. A pass that has ended at its limit is followed by another
// one, with other operations in between. Ends with the term. Owner: the control lane.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "controller/state/plan.h"
#include "io/runtime.h"
#include "metadata/registrations.h"

namespace moldau {

class ControllerTerm;
struct ControllerOptions;

class PeriodicWork {
 public:
  PeriodicWork(ControllerTerm& term, io::Lane& lane, const ControllerOptions& options)
      : term_(term), lane_(lane), options_(options) {}

  void start();
  void stop();
  // A broker was this and is that, or null: one that has become active gets placeholders.
  void note(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after);

  // Tries the elections that log-end reports or changes of partitions have made due, in a task of its own.
  void elect_soon();
  // Completes the reassignments that a changed configuration no longer holds back, in tasks of their own.
  void review_reassignments();
  // Moves leaderships away from damaged replicas, in tasks of their own.
  void review_damaged_leaders();
  // At once, so that the note is in the metadata log before the move's end can be.
  void note_throttles();
  void review_throttles();             // a move has ended
  void review_defaults();              // a registration, a feature or a configuration has changed
  void review_placeholders();          // a replica has caught up, so the next one may follow
  void review_unfit(BrokerId broker);  // it is degraded or demoted, or has a full disk

 private:
  void elect_from_log_ends();
  void review_leaderless();
  void complete_reassignments();
  void end_throttles();
  void move_damaged_leaders();
  void move_from_unfit();
  void change_defaults();
  void balance();
  void elect_uncleanly();
  void sweep();
  void remove_expired_tokens();
  void remove_expired_notes();
  void tell_of_lost_leaders();
  void fill_next();
  void fill_all();
  // The next pass: behind what waits by now, heartbeats above all. A timer that is due at once would come before them.
  void go_on(void (PeriodicWork::*pass)());

  ControllerTerm& term_;
  io::Lane& lane_;
  const ControllerOptions& options_;
  bool running_ = false;
  std::set<BrokerId> joined_;
  std::string logged_reports_;  // the last line about awaited log ends
  std::string logged_conflicts_, logged_defaults_;
  bool changing_defaults_ = false;               // change_defaults() is on its way
  bool ending_throttles_ = false;                // end_throttles() is on its way
  bool filling_ = false;                         // fill_next() is on its way
  bool sweeping_ = false;                        // fill_all() is on its way
  bool electing_ = false;                        // elect_from_log_ends() is on its way
  bool moving_damaged_ = false;                  // move_damaged_leaders() is on its way
  std::set<BrokerId> unfit_;                     // not empty: move_from_unfit() is on its way
  bool completing_ = false;                      // complete_reassignments() is on its way
  bool review_again_ = false;                    // a configuration has changed since its first pass
  bool completion_failed_ = false;               // the next sweep tries again
  std::optional<TopicPartition> last_reviewed_;  // by its previous pass
  io::Timer balance_timer_, unclean_timer_, sweep_timer_, token_timer_;
};

}  // namespace moldau
