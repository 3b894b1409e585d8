// Mirrors: a broker's part in all mirrors (docs/internals/mirroring.md). It tells the lanes which partitions to copy, and reports their
// progress. Nothing here waits for a lane or a source. Owner: the control lane.
#pragma once
#include "metadata/cluster_delta.h"
#include "mirror/progress.h"
#include "mirror_driver/poll_context.h"
#include "ports/metrics.h"

namespace moldau {
class Partitions;
}

namespace moldau::mirror {

class MirrorLane;

class Mirrors final : public ports::MirrorsPort {
 public:
  Mirrors(BrokerParts parts, Partitions& partitions);
  ~Mirrors() override;

  void apply(const ClusterImage& image,
             const ClusterDelta& delta);  // the first delta is that from an empty image
  void close();

  void describe(io::Lane& from, ports::MirrorQuery query, Described done) override;
  void copy(io::Lane& from, ports::Kept<protocol::CopyBatchesRequest> request,
            ports::Answer<protocol::CopyBatchesResponse> done) override;
  std::vector<std::string> problems() const;
  void add_metrics(metrics::Registry& registry) const;

 private:
  struct Running;
  struct Probe;

  void follow_settings(const ClusterImage& image);
  void tell_lanes(const ClusterImage& image, const std::set<Uuid>& topics);
  void on_progress(size_t lane, ProgressMap progress);
  void answer(const ports::MirrorQuery& query, Described done);
  void probe(const std::string& name, Described done);
  ports::Kept<protocol::DescribeMirrorResponse> description(std::string_view name) const;

  const BrokerParts p_;
  Partitions& partitions_;
  std::vector<std::unique_ptr<MirrorLane>> lanes_;
  std::vector<ProgressMap> progress_;  // by lane
  std::map<std::string, std::unique_ptr<Running>, std::less<>> running_;
  std::map<uint64_t, std::unique_ptr<Probe>> probes_;
  uint64_t last_probe_ = 0;
  bool is_reporting_ = false, is_closed_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau::mirror
