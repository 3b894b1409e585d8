// GrowthListener: a coordinator's shard that waits for a partition's high watermark. Called on the partition's lane.
#pragma once

namespace moldau {

class GrowthListener {
 public:
  virtual ~GrowthListener() = default;
  virtual void on_growth() = 0;
};

}  // namespace moldau
