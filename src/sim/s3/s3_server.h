// S3Server: a machine of the simulated world that serves an S3Bucket at http://s3:9000, and fails on demand.
// Owner: a test or a script, between two events of the world. The world outlives it.
#pragma once
#include <array>
#include <deque>

#include "sim/s3/s3_bucket.h"
#include "sim/sim_world.h"

namespace moldau::sim {

enum class S3Fault : uint8_t {
  kNone,
  kSlowDown,      // status 503
  kServerError,   // status 500; the completion of a multipart upload gets the error inside status 200
  kExpiredToken,  // status 400
  kStall,         // the request takes effect, and the second half of its response waits for `delay`
  kShortBody,     // the request takes effect, and the connection closes before the end of the response
  kLostResponse,  // the request takes effect, and the connection closes
  kLateWrite,     // the connection closes, and the request takes effect after `delay`
  kFlippedBit,    // in the body of the request, or else of the response
};
inline constexpr std::array kS3FaultNames{
    "none",         "status 503",      "status 500",   "an expired token", "a stall",
    "a short body", "a lost response", "a late write", "a flipped bit"};

class S3Server {
 public:
  static constexpr const char* kHost = "s3";
  static constexpr uint16_t kPort = 9000;

  explicit S3Server(SimWorld& world);  // adds the machine and starts it
  ~S3Server();
  S3Server(const S3Server&) = delete;
  S3Server& operator=(const S3Server&) = delete;

  // An outage, which keeps the objects. After a kill, connections are refused. After a power loss, they hang.
  void stop(Crash how);
  void start();
  SimNode& machine() { return machine_; }

  S3Bucket bucket;
  std::deque<S3Fault> next_faults;  // one for each of the next requests
  // Sees every request. Its result applies once next_faults is empty.
  std::function<S3Fault(const S3Request&)> on_request;
  Duration delay = std::chrono::seconds(1);
  int64_t requests = 0;
  int64_t connections = 0;

 private:
  class Connection;
  class Listening;

  S3Fault choose_fault(const S3Request& request);
  http::Response respond(S3Request request, S3Fault fault);

  SimWorld& world_;
  SimNode& machine_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace moldau::sim
