#include "controller/election/compared_replicas.h"

#include <algorithm>

#include "base/assert.h"

namespace moldau {
namespace {

// With slack, only the last leader must have every committed record.
bool is_refuted(const PartitionRegistration& partition, const ComparedReplica& member,
                const std::vector<ComparedReplica>& all) {
  const bool may_be_short = partition.slack > 0 && member.id != partition.last_leader;
  return member.log().missing || std::ranges::any_of(all, [&](const ComparedReplica& other) {
           return other.member && other.support > member.support &&
                  (may_be_short ? member.log().contradicts(other.log()) : !member.log().keeps(other.log()));
         });
}

}  // namespace

std::vector<ComparedReplica> compare_replicas(const ControllerView& view, const TopicPartition& which,
                                              const PartitionRegistration& partition) {
  ASSERT(!partition.has_leader(), "logs are compared only while none of them changes");
  std::vector<ComparedReplica> all;
  for (const int32_t number : partition.replicas.raw()) {
    const BrokerId id(number);
    ComparedReplica replica{.id = id, .broker = view.image.broker(id), .member = partition.is_member(id)};
    if (replica.broker) {
      replica.report = view.log_ends ? view.log_ends->find(view.image, which, id) : nullptr;
      replica.kept_log = replica.broker->has_online_dir(partition.directory_of(id)) &&
                         !(replica.report && replica.log().missing);
      // A log that was shortened, or moved to a new disk, may still be the best.
      replica.electable = replica.broker->is_active() && !view.sessions.is_leaving(id) &&
                          (replica.kept_log || (replica.report && replica.log().end > Offset(0)));
    }
    if (replica.broker || replica.member) all.push_back(replica);
  }
  for (ComparedReplica& replica : all)
    for (const ComparedReplica& other : all)
      if (replica.report && other.report && (&replica == &other || replica.log().keeps(other.log())))
        ++replica.support;
  for (ComparedReplica& replica : all)
    replica.refuted = replica.member && replica.report && is_refuted(partition, replica, all);
  return all;
}

}  // namespace moldau
