#include "replication/partition/slack_drain.h"

#include <utility>

namespace moldau {

void SlackDrain::start(const ClusterImage& image, io::Task done) {
  if (image.feature_level(kQuorumAcksFeature) == 0) return done();
  for (size_t i = 0; i < partitions_.lanes(); ++i) {
    PartitionLane& lane = partitions_.lane(i);
    lane.lane().run([&lane] {
      lane.host()->shutting_down = true;
      lane.for_each([](const std::shared_ptr<Partition>& partition) { partition->role().update_rules(); });
    });
  }
  done_ = std::move(done);
  timer_ = lane_.after(kMaxWait, [this] { finish(); });
  on_image(image);
}

void SlackDrain::on_image(const ClusterImage& image) {
  if (!done_) return;
  bool has_slack = false;
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    if (has_slack) return;
    topic.partitions.for_each([&](PartitionId, const PartitionRegistration& partition) {
      has_slack |= partition.leader == self_ && partition.slack > 0;
    });
  });
  if (!has_slack) finish();
}

void SlackDrain::finish() {
  timer_.cancel();
  std::exchange(done_, nullptr)();
}

}  // namespace moldau
