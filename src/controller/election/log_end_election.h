// The election of a partition with slack, from its members' log ends (docs/internals/quorum-acks.md). Pure.
//
// At most `slack` clean members lack a committed record, so the longest log of any slack + 1 of them has every one.
#pragma once
#include <optional>
#include <vector>

#include "controller/partition/leader_selectors.h"
#include "controller/state/controller_view.h"

namespace moldau {

class LogEndElection {
 public:
  struct Member {
    BrokerId id;
    bool clean = false;  // it has not stopped uncleanly or lost its log since it last joined
    bool unfenced = false;
    bool acceptable = false;  // it may lead
    std::optional<Offset> log_end;
    bool passed_over = false;  // see is_passed_over()
  };

  // `partition` awaits log ends.
  LogEndElection(const ControllerView& view, const TopicPartition& which,
                 const PartitionRegistration& partition);

  // A member that has every committed record: the longest of slack + 1 clean ones, or the last leader if it is clean.
  std::optional<Elected> clean_winner() const;

  // The rest is for partitions that do not compare all replicas' logs; the others use UncleanRecovery.

  // The winner that needs nobody's consent. It is unclean if at most `slack` members are clean and
  // all members have reported.
  std::optional<Elected> winner() const;
  // That one, or else the longest reported log, even if records may be lost. If no member is unfenced, any replica.
  std::optional<Elected> forced_winner() const;
  // All members have reported, or none of them could lead. A fenced member may be about to register again.
  bool expects_no_more_reports() const;

  const std::vector<Member>& members() const { return members_; }  // in the order of the replicas

 private:
  const Member* longest_acceptable(bool only_clean) const;

  const PartitionRegistration& partition_;
  Acceptable acceptable_;
  std::vector<Member> members_;
};

}  // namespace moldau
