#include "replication/partition/partition.h"

#include <utility>

namespace moldau {

Partition::Partition(std::shared_ptr<PartitionHost> host, Identity identity, const TopicOptions& options,
                     std::unique_ptr<Log> log)
    : host_(std::move(host)),
      owner_(*host_, std::move(identity), options, std::move(log),
             [this](const Status& status) { on_flushed(status); }) {}

void Partition::lead(Leader::Term term, Offset known_high_watermark) {
  ASSERT(host_->lane.inside() && has_log(), "P4");
  if (!role_.leads_in(term.epoch)) appender_.begin_epoch();
  role_.lead(std::move(term), known_high_watermark);
  tier_.on_role_changed();
}

bool Partition::follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark) {
  ASSERT(host_->lane.inside() && has_log(), "P4");
  if (epoch < role_.epoch()) return false;
  const bool new_epoch = epoch > role_.epoch();
  role_.follow(epoch, leader, known_high_watermark);
  abandon_waits();
  new_epoch ? watches().release_fetches() : watches().note_change();
  tier_.on_role_changed();
  return new_epoch;
}

void Partition::abandon_waits() {
  appender_.abandon_waits();
  verifier_.abandon_waits();
  role_.abandon_waits();
}

// The flush that was meant for some records may have failed, so every flush counts for all of them.
void Partition::on_flushed(const Status& status) {
  if (!status) {
    host_->logger.limited(io::Level::kError, "log", status.error().message);
    if (log().fenced()) return owner_.report_broken(status.error());
  }
  role_.on_synced();
  if (!status) return;
  role_.show(log().log_end() - log().unflushed());
  follower_.on_flushed();
  tier_.on_flushed();
}

void Partition::pause(io::Task idle) {
  if (owner_.retiring()) return;  // `idle` never runs: the partition is going away
  owner_.acquire(LogOwner::Purpose::kMove, std::move(idle));
  maintenance_.stop_cleaning();
}

void Partition::resume() {
  if (!owner_.moving()) return;
  owner_.use_directory();
  owner_.release();
  watches().release_fetches();
  watches().tell_listeners();
  owner_.note_tier_event();
}

void Partition::retire(io::Task ready) {
  host_->retiring.emplace(this, shared_from_this());
  owner_.retire([this, ready = std::move(ready)]() mutable {
    const auto last_reference = host_->retiring.extract(this);
    ready();
  });
  role_.stop_leading();
  abandon_waits();
  checkpoint_.abandon_waits();
  follower_.drop_wait();
  damage_.retire();
  tier_.on_role_changed();
  watches().release_fetches();
  maintenance_.stop_cleaning();
}

}  // namespace moldau
