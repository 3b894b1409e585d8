// PosixSocket: a connected TCP socket on its lane.
//
// The lane's poller reports when it is ready, and recvmsg, sendmsg and sendfile move the bytes.
#pragma once
#include "io/posix/address.h"
#include "io/posix/descriptor.h"
#include "io/posix/posix_lane.h"
#include "io/transport.h"

namespace moldau::io {

class PosixSocket final : public Socket {
 public:
  // Made, used and destroyed on the lane, or destroyed when it no longer runs. `descriptor` is non-blocking.
  PosixSocket(PosixLane& lane, Descriptor descriptor, const Tcp::endpoint& peer);
  ~PosixSocket() override { lane_.sockets().remove(descriptor_.get()); }

  using Socket::read_some;
  IoResult<size_t> read_some(std::span<const MutableBytes> into) override;
  IoResult<size_t> write_some(std::span<const Bytes> parts, bool more_follows = false) override;
  IoResult<size_t> send_file(const File& file, int64_t position, int64_t length) override;
  void when_readable(Task task) override;
  void when_writable(Task task) override;
  Endpoint peer() const override { return endpoint_of(peer_); }
  Endpoint local() const override;

 private:
  // The result of a call that has failed with errno.
  IoResult<size_t> blocked_or_failed(Poller::Direction direction);
  std::unexpected<IoError> failed(int error) const;

  PosixLane& lane_;
  Descriptor descriptor_;
  Poller::Watch watch_;
  const Tcp::endpoint peer_;
  bool drained_ = false;  // the last read came back short: the next would most likely find nothing
};

}  // namespace moldau::io
