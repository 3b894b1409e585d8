#include "tiered/catalog/topic_catalog.h"

#include "tiered/catalog/segment_sweeper.h"
#include "tiered/catalog/topic_sweeper.h"

namespace moldau::tiered {

struct TopicCatalog::Running {
  Running(const TopicCatalog& owner, ports::ObjectStore& store)
      : parts(owner.parts_),
        topic(parts),
        tables(parts, topic, store,
               [this, &owner](const TopicPartition& id, const SegmentTable& before, const SegmentTable& now) {
                 segments.on_table(id, now);
                 topics.on_table(id);
                 save_alarm.after(std::max(parts.options.task_interval, 50 * min_save_delay()));
                 for (const Listener& listener : owner.listeners_) listener(id, before, now);
               }),
        segments(parts, topic, tables, store),
        topics(parts, topic, tables, store, [this] { save_alarm.after(min_save_delay()); }),
        save_alarm(parts, [this] { save(); }) {}

  // Limits the snapshots to about 1 MB/s.
  Duration min_save_delay() const {
    return from_ms(static_cast<int64_t>(tables.state().segment_count() / 10));
  }

  void load() {
    parts.runtime.tier_pool().call(
        parts.runtime.tier_lane(),
        [&files = parts.runtime.files(), directory = parts.directory] {
          return read_catalog_snapshot(files, directory);
        },
        lifetime.guard([this](io::IoResult<CatalogSnapshot> snapshot) {
          if (snapshot && snapshot->header.cluster_id == parts.cluster_id) {
            tables.resume(snapshot->header.positions, std::move(snapshot->state));
            resumed = std::move(snapshot->header);
          } else if (!snapshot && snapshot.error().kind != io::IoError::Kind::kNotFound) {
            parts.runtime.logger().warn("tiered",
                                        "reading all remote log metadata again: " + snapshot.error().message);
          }
          has_loaded = true;
          if (early_image) apply(std::exchange(early_image, nullptr));
        }));
  }

  // The snapshot may have outlived the metadata log in which it saw the topics. Their absence from another log proves nothing.
  void resume_topics(CatalogSnapshotHeader header, const ClusterImage& image) {
    const Uuid& catalog = header.positions.topic_id;
    const bool is_replaced = !catalog.is_zero() && !image.topic(catalog);
    const size_t dropped = std::erase_if(header.topics, [&](const auto& known) {
      return is_replaced || known.second.seen_at.offset > parts.stored_metadata_end;
    });
    topics.resume(std::move(header.topics));
    if (dropped > 0) save_alarm.soon();
  }

  void apply(std::shared_ptr<const ClusterImage> image) {
    if (!has_loaded) {
      early_image = std::move(image);
      return;
    }
    if (auto header = std::exchange(resumed, std::nullopt)) resume_topics(std::move(*header), *image);
    topic.apply(std::move(image));
    tables.on_image();
    segments.on_image();
    topics.on_image();
  }

  void save() {
    // During a recovery the old snapshot may be the only record of a segment.
    if (saving || tables.is_recovering()) return save_alarm.after(parts.sweep_pause());
    saving = true;
    parts.runtime.tier_pool().call(
        parts.runtime.tier_lane(),
        [&files = parts.runtime.files(), directory = parts.directory, all = tables.state().tables(),
         header = CatalogSnapshotHeader{parts.cluster_id, tables.positions(), topics.known()}] {
          return write_catalog_snapshot(files, directory, header, all);
        },
        lifetime.guard([this](const io::IoStatus& status) {
          saving = false;
          if (status) return;
          parts.runtime.logger().limited(
              io::Level::kWarn, "tiered",
              "cannot save the snapshot of the remote log metadata: " + status.error().message);
          save_alarm.after(parts.late_write_window());
        }));
  }

  const CatalogParts& parts;
  MetadataTopic topic;
  CatalogTables tables;
  SegmentSweeper segments;
  TopicSweeper topics;
  CatalogAlarm save_alarm;
  std::shared_ptr<const ClusterImage> early_image;
  std::optional<CatalogSnapshotHeader> resumed;  // until the first image
  bool has_loaded = false;
  bool saving = false;
  io::Lifetime lifetime;
};

TopicCatalog::TopicCatalog(CatalogParts parts) : parts_(std::move(parts)) {}
TopicCatalog::~TopicCatalog() = default;

void TopicCatalog::start(ports::ObjectStore& store) {
  running_ = std::make_unique<Running>(*this, store);
  running_->load();
}

void TopicCatalog::apply(std::shared_ptr<const ClusterImage> image) {
  if (running_) running_->apply(std::move(image));
}

void TopicCatalog::set_limits(const config::TierLimits& limits) {
  if (running_) running_->segments.set_max_deletions(limits.deletions);
}

void TopicCatalog::close() {
  running_.reset();
}

void TopicCatalog::report(ports::TierStatus& status) const {
  if (!running_) return;
  status.metadata_error = running_->tables.error();
  running_->segments.report(status);
}

std::optional<SegmentTable> TopicCatalog::table(const TopicPartition& partition) const {
  return running_ ? running_->tables.table(partition) : std::nullopt;
}

void TopicCatalog::subscribe(Listener listener) {
  listeners_.push_back(std::move(listener));
}

void TopicCatalog::add_later_epoch(const NamedPartition& partition, const RemoteSegment& segment,
                                   LeaderEpoch epoch) {
  if (running_) running_->tables.add_later_epoch(partition, segment, epoch);
}

void TopicCatalog::set_lost(const NamedPartition& partition, const RemoteSegment& segment, bool lost) {
  if (running_) running_->tables.set_lost(partition, segment, lost);
}

void TopicCatalog::catch_up(const TopicPartition& partition, Done done) {
  if (running_) running_->tables.catch_up(partition, std::move(done));
}

void TopicCatalog::write(const NamedPartition& partition, std::vector<RemoteSegment> segments, Done done) {
  if (running_) running_->tables.write(partition, std::move(segments), std::move(done));
}

}  // namespace moldau::tiered
