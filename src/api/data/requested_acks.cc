#include "api/data/requested_acks.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "metadata/quorum_acks.h"
#include "ports/partitions.h"

namespace moldau::api {
namespace {

// Anywhere in the id, because Kafka Streams appends to it. Some clients refuse '=' in an id, so '_' works too.
int16_t copies_in(std::string_view client_id) {
  const size_t at = client_id.find(kQuorumRequiredAcks);
  if (at == std::string_view::npos) return 0;
  std::string_view rest = client_id.substr(at + kQuorumRequiredAcks.size());
  if (!rest.starts_with('=') && !rest.starts_with('_')) return 0;
  rest.remove_prefix(1);
  if (rest.starts_with("all")) return ports::kWholeIsr;
  int number = 0;
  for (const char digit : rest.substr(0, rest.find_first_not_of("0123456789")))
    number = std::min<int>(number * 10 + (digit - '0'), std::numeric_limits<int16_t>::max());
  return static_cast<int16_t>(number >= 2 ? number : 0);
}

}  // namespace

RequestedAcks::RequestedAcks(int16_t acks, std::string_view client_id) : acks_(acks) {
  if (acks == -1)
    copies_ = copies_in(client_id);
  else if (acks >= 2)
    copies_ = std::max(acks, copies_in(client_id));
}

Status RequestedAcks::check(const ClusterImage& image, const TopicImage& topic,
                            const PartitionRegistration& partition) const {
  if (acks_ < -1) return fail(ErrorCode::kInvalidRequiredAcks);
  if (acks_ >= 2 && quorum_required_acks(image, topic.name) == 0)
    return fail(ErrorCode::kInvalidRequiredAcks,
                fmt::format("acks={} needs quorum.required.acks on the topic. Set that, or use acks=all. To "
                            "let producers choose on "
                            "all topics (KIP-250), set the cluster's defaults quorum.required.acks=2 and "
                            "quorum.acks.opt.in=true.",
                            acks_));
  if (copies_ > static_cast<int>(partition.replicas.size()))
    return fail(ErrorCode::kInvalidRequiredAcks,
                fmt::format("The producer requests {} copies, but the replication factor is {}. Lower {}.",
                            copies_, partition.replicas.size(),
                            copies_ == acks_ ? "acks" : "quorum.required.acks in client.id"));
  return {};
}

}  // namespace moldau::api
