// StartVerdicts: gathers the evidence for judge_replica(), and holds what follows from the verdicts: the claim in the broker's
// registration, and the losses that the controller must know before the broker is unfenced (docs/internals/trusted-logs.md).
// Owner: the control lane.
//
//   register with previous_epoch() and the synced replicas → on_registered() → judge() each replica → report its losses → settle() → on_unfenced()
#pragma once
#include <set>
#include <string>
#include <utility>

#include "protocol/messages/broker_registration.h"
#include "replication/driver/local_replicas.h"
#include "replication/logs/checkpoints.h"
#include "replication/start/verdict.h"

namespace moldau {

class StartVerdicts {
 public:
  struct Found {
    const Log* log = nullptr;   // null: there is none
    bool partial_copy = false;  // see ReplicaEvidence
    bool name_reused = false;   // the checkpoints of its name are those of a deleted topic
  };
  using SyncedTopic = protocol::BrokerRegistrationRequest::SyncedTopic;

  StartVerdicts(LocalReplicas& replicas, const Checkpoints& checkpoints);

  // The epoch in which the last process stopped without losing a record; -1 if that is not known (KIP-966).
  BrokerEpoch previous_epoch() const { return previous_epoch_; }
  // Before the registration. False if previous_epoch() makes that claim needless.
  bool claim_synced(std::span<const SyncedTopic> topics);
  void on_registered(bool claim_refused) { claim_refused_ = claim_refused; }

  // Once for each replica of the first image. `where`: its log, or the place of a new one.
  ReplicaVerdict judge(const TopicPartition& id, const HostedLog& where, const Found& found);
  // Replicas to be reported as LOST. They take no appends until the controller knows.
  const std::set<TopicPartition>& unreported() const { return unreported_; }
  // The broker asks to be unfenced only after its report, so an image in which it is unfenced proves the report.
  std::set<TopicPartition> take_reported() { return std::exchange(unreported_, {}); }

  // All logs are loaded, and the controller knows the losses. With `refuted`, the broker must register again without a claim.
  void settle(std::move_only_function<void(bool refuted)> done);
  void on_unfenced(BrokerEpoch epoch) {
    claim_open_ = false;
    p_.directories.witness().arm(epoch);
  }
  // For the clean-shutdown marker.
  BrokerEpoch epoch_to_close_in(BrokerEpoch epoch) const { return claim_open_ ? BrokerEpoch(-1) : epoch; }

 private:
  ReplicaEvidence evidence_of(const TopicPartition& id, const HostedLog& where, const Found& found) const;
  bool settle_claim();

  LocalReplicas& replicas_;
  const AssignmentParts& p_ = replicas_.parts();
  const Checkpoints& checkpoints_;
  StopClaim claim_ = StopClaim::kNone;
  BrokerEpoch previous_epoch_{-1};
  std::set<TopicPartition> synced_, strays_;
  bool claim_refused_ = false;
  bool claim_open_ = false;  // it was made before recovery could confirm it
  std::string refutation_;
  std::set<TopicPartition> unreported_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
