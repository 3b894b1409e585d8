#include "coordinator/group/lag/lag_recorder.h"

namespace moldau {

void LagRecorder::sample_after(Duration delay) {
  timer_ = runtime_.control_lane().after(delay, [this] {
    lag_.collect(GroupLag::Detail::kOffsets,
                 lifetime_.guard([this](std::optional<GroupLag::Collected> sample) {
                   add(std::move(sample).value_or(GroupLag::Collected{}));
                 }));
  });
}

void LagRecorder::close() {
  lifetime_.end();
  timer_.cancel();
  lag_.close();
}

void LagRecorder::add(GroupLag::Collected sample) {
  io::Lane& home = runtime_.control_lane();
  runtime_.pool().call(
      home,
      [before = history_, now = home.clock().now(), sample = std::move(sample)]() mutable {
        return std::make_shared<const LagHistory>(
            before->with_sample(now, std::move(sample.groups), sample.high_watermarks, sample.ages));
      },
      lifetime_.guard([this](std::shared_ptr<const LagHistory> history) {
        history_ = std::move(history);
        sample_after(kInterval);
      }));
}

}  // namespace moldau
