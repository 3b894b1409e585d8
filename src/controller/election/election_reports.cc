#include "controller/election/election_reports.h"

#include "base/assert.h"
#include "base/planted_bug.h"
#include "controller/configs/topic_configs.h"
#include "controller/damage/damage_reports.h"
#include "controller/partition/partition_changes.h"
#include "controller/partition/unfit_replicas.h"
#include "controller/state/log_end_reports.h"

namespace moldau {
namespace {

ReplicaReport report_of(const ControllerView& view, const TopicImage& topic, const TopicPartition& which,
                        const PartitionRegistration& p, BrokerId id, Instant now) {
  ReplicaReport r{.id = id,
                  .member = p.is_member(id),
                  .clean = p.is_clean_member(id) && !is_isr_suspect(p),
                  .in_isr = p.isr.contains(id),
                  .last_leader = id == p.last_leader,
                  .adding = p.adding_replicas.contains(id),
                  .in_conflict = p.in_conflict.contains(id),
                  .may_truncate = p.may_truncate.contains(id),
                  .lost_in_place = p.directory_of(id) == kLostDirectory};
  const BrokerRegistration* broker = view.image.broker(id);
  if (!broker) return r;
  if (const auto* report = view.log_ends ? view.log_ends->find(view.image, which, id) : nullptr) {
    r.log = report->log;
    r.since = report->since;
    r.avoided =
        (view.damage && view.damage->is_damaged(which, id)) || is_unfit(view, topic, which.partition, p, id);
  }
  r.fenced = broker->fenced;
  r.starting = broker->fenced && view.sessions.is_valid(id, broker->epoch, now);
  r.active = broker->is_active() && !view.sessions.is_leaving(id) && !is_passed_over(view, which, p, id);
  r.kept_log = broker->has_online_dir(p.directory_of(id)) && !r.has_status(LogStatus::kReplacement);
  return r;
}

// With slack, a member other than the last leader may lag. Only other records at a committed offset refute it.
bool is_refuted(const ReplicaReport& member, const ElectionReports& reports) {
  const bool may_lag = reports.slack > 0 && !member.last_leader;
  return member.has_status(LogStatus::kReplacement) || reports.any([&](const ReplicaReport& other) {
    return other.member && other.support > member.support &&
           (may_lag ? member.log->contradicts(*other.log) : !member.log->keeps(*other.log));
  });
}

void compare_logs(ElectionReports& reports) {
  for (ReplicaReport& r : reports.replicas)
    r.support = static_cast<int>(reports.count([&](const ReplicaReport& other) {
      return r.log && other.log && (&r == &other || r.log->keeps(*other.log));
    }));
  for (ReplicaReport& r : reports.replicas) {
    if (!r.member || !r.log) continue;
    r.refuted = is_refuted(r, reports);
    r.clean = r.clean && r.kept_log && !r.refuted;
    if (reports.slack > 0 && is_planted(PlantedBug::kCountsUncleanMember)) {
      r.clean = true;
      r.log->status = LogStatus::kComplete;
    }
  }
}

}  // namespace

const ReportedLog* ElectionReports::log_of(BrokerId id) const {
  for (const auto* list : {&replicas, &not_compared})
    for (const ReplicaReport& r : *list)
      if (r.id == id && r.log) return &*r.log;
  return nullptr;
}

ElectionReports collect_reports(const ControllerView& view, const TopicPartition& which,
                                const PartitionRegistration& partition, Instant now) {
  ASSERT(!partition.has_leader(), "logs are compared only while none of them changes");
  const TopicImage& topic = *view.image.topic(which.topic_id);
  ElectionReports reports{.slack = partition.slack,
                          .min_isr = effective_min_isr(view.image, topic, partition, view.options),
                          .first_report = view.log_ends ? view.log_ends->first_report(which) : std::nullopt,
                          .session_timeout = view.options.session_timeout,
                          .recovery_timeout = view.options.unclean_recovery_timeout};
  const bool compares_all = compares_logs(view.image, partition);
  for (const int32_t id : partition.replicas.raw()) {
    if (!view.image.broker(BrokerId(id)) && !partition.is_member(BrokerId(id))) continue;
    ReplicaReport r = report_of(view, topic, which, partition, BrokerId(id), now);
    const bool is_compared = compares_all || (partition.slack > 0 && r.member);
    (is_compared ? reports.replicas : reports.not_compared).push_back(std::move(r));
  }
  compare_logs(reports);
  return reports;
}

}  // namespace moldau
