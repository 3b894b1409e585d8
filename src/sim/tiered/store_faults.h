// StoreFaults: fails some of an S3Server's requests, with a seed's own mixture of faults, and causes outages.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/client_world.h"
#include "sim/s3/s3_server.h"

namespace moldau::sim {

class StoreFaults {
 public:
  StoreFaults(S3Server& server, const ClientWorld& clients) : server_(server), clients_(clients) {}

  void start();
  void stop();

 private:
  void begin_period();
  S3Fault draw(const S3Request& request);

  S3Server& server_;
  const ClientWorld& clients_;
  std::vector<S3Fault> kinds_;
  uint64_t percent_ = 0;  // of the requests in this period
  io::Timer timer_;
};

}  // namespace moldau::sim
