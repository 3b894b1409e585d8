// FaultHook: stands before the dispatcher of the broker listeners, and applies the first rule of a FaultTable that matches a
// client's request. Only a node of `moldau run` or the playground has one. Owner: the data lanes.
#pragma once
#include <list>
#include <vector>

#include "api/call.h"
#include "io/lifetime.h"
#include "ports/fault_table.h"
#include "ports/images.h"

namespace moldau::server {

class FaultHook final : public api::RequestHandler {
 public:
  // `open` ends when the node stops serving.
  FaultHook(io::Lifetime::Watch open, ports::FaultTable& table, api::RequestHandler& next,
            const ports::ImagesPort& images, size_t lanes)
      : open_(std::move(open)), table_(table), next_(next), images_(images), delays_(lanes) {}

  void handle(api::Request request, api::Responder responder) override;
  bool may_overlap(Bytes frame) const override { return next_.may_overlap(frame); }

 private:
  void delay(api::Request request, api::Responder responder, Duration time);

  io::Lifetime::Watch open_;
  ports::FaultTable& table_;
  api::RequestHandler& next_;
  const ports::ImagesPort& images_;
  std::vector<std::list<io::Timer>> delays_;  // by lane
};

}  // namespace moldau::server
