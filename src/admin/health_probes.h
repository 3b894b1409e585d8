// HealthProbes: /health and /safe-to-stop, with the rules and JSON keys of `moldau cluster health` and `moldau broker safe-to-stop`.
//
// Invariants
//   H1  A response comes from a survey that began after its request had arrived.
//   H2  One survey runs at a time. Requests that arrive meanwhile share the next one.
// Owner: the control lane. Verdicts are computed in the pool.
#pragma once
#include <memory>
#include <optional>
#include <vector>

#include "admin/node_survey.h"
#include "http/server/handler.h"
#include "io/blocking_pool.h"

namespace moldau::admin {

class HealthProbes {
 public:
  static constexpr size_t kMaxListedPartitions = 100;  // the reasons count all

  // `min_insync_replicas`: the value in this node's configuration file.
  HealthProbes(io::Lane& lane, io::BlockingPool& pool, BrokerId node, int32_t min_insync_replicas)
      : lane_(lane), pool_(pool), node_(node), min_insync_replicas_(min_insync_replicas) {}

  // Until start(), both probes return 503. After stop(), requests that wait get no response.
  void start(NodeSurvey::Sources sources) { sources_.emplace(std::move(sources)); }
  void stop();

  void health(http::Handler::Done done);
  void safe_to_stop(std::string_view query, http::Handler::Done done);

 private:
  struct Request {
    std::optional<int32_t> stopping;  // none: /health
    http::Handler::Done done;
  };

  void enqueue(Request request);
  void begin_survey();
  void judge(Result<NodeSurvey::Findings> findings);

  io::Lane& lane_;
  io::BlockingPool& pool_;
  const BrokerId node_;
  const int32_t min_insync_replicas_;
  std::optional<NodeSurvey::Sources> sources_;
  std::vector<Request> current_, next_;
  std::unique_ptr<NodeSurvey> survey_;  // for current_
  io::Lifetime lifetime_;
};

}  // namespace moldau::admin
