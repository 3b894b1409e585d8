#include "controller/driver/controller_registrar.h"

#include <algorithm>

#include "metadata/features.h"
#include "protocol/messages/controller_registration.h"

namespace moldau {
namespace {

constexpr Duration kWaitForImage = std::chrono::seconds(5);

}  // namespace

ControllerRegistrar::ControllerRegistrar(io::Runtime& runtime, ports::ControllerPort& controller,
                                         const ControllerOptions& options)
    : runtime_(runtime), lane_(runtime.control_lane()), controller_(controller), options_(options) {}

void ControllerRegistrar::apply(ImageChange change, io::Task done) {
  if (change.delta->controllers.contains(options_.node_id)) {
    const ControllerRegistration* known = change.image->controllers().find(options_.node_id);
    registered_ = known && known->incarnation == options_.incarnation;
    timer_.cancel();
  }
  may_register_ = change.image->metadata_version().controller_registration;
  register_if_due();
  done();
}

void ControllerRegistrar::on_leader_change(const LeaderAndEpoch& leader) {
  led_by_another_ = leader.leader != kNoBroker && leader.leader != options_.node_id;
  failures_ = 0;
  timer_.cancel();
  register_if_due();
}

void ControllerRegistrar::register_if_due() {
  ASSERT(lane_.inside());
  if (registered_ || !may_register_ || !led_by_another_ || in_flight_ || timer_) return;
  in_flight_ = true;
  protocol::ControllerRegistrationRequest request;
  request.controller_id = options_.node_id.value;
  request.incarnation_id = options_.incarnation;
  for (const RegisteredListener& l : options_.listeners)
    request.listeners.push_back(
        {.name = l.name, .host = l.host, .port = l.port, .security_protocol = l.security_protocol});
  for (const SupportedFeature& f : registered_features(options_.defaults))
    request.features.push_back(
        {.name = f.name, .min_supported_version = f.min_level, .max_supported_version = f.max_level});
  controller_.submit<protocol::ControllerRegistrationRequest>(
      {&lane_, protocol::ControllerRegistrationRequest::kVersions.last}, {std::move(request), {}, {}},
      lifetime_.guard(
          [this](const auto& answer) { answered(answer ? Status() : std::unexpected(answer.error())); }));
}

// Only the image proves the registration: another process with this id may have replaced it before the response arrives.
void ControllerRegistrar::answered(const Status& outcome) {
  in_flight_ = false;
  if (registered_) return;
  if (!outcome)
    runtime_.logger().limited(io::Level::kWarn, "controller",
                              "not registered with the active controller: " + outcome.error().message);
  timer_ = lane_.after(outcome ? kWaitForImage : kRetry.delay(failures_++, lane_.clock().now()), [this] {
    timer_.cancel();
    register_if_due();
  });
}

}  // namespace moldau
