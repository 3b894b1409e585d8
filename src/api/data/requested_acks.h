// How many copies a producer asks for beyond acks=all (docs/features/quorum-acks.md): acks=N, or quorum.required.acks=N in its
// client id, for clients that can't send such acks.
#pragma once
#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "metadata/cluster_image.h"

namespace moldau::api {

class RequestedAcks {
 public:
  RequestedAcks(int16_t acks, std::string_view client_id);

  int16_t acks() const { return acks_ >= 2 ? int16_t{-1} : acks_; }  // 0, 1 or -1, if check() passes
  int16_t copies() const { return copies_; }  // 0: no number; ports::kWholeIsr; or at least 2

  // INVALID_REQUIRED_ACKS, with what to set.
  Status check(const ClusterImage& image, const TopicImage& topic,
               const PartitionRegistration& partition) const;

 private:
  int16_t acks_;
  int16_t copies_ = 0;
};

}  // namespace moldau::api
