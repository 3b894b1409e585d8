#include "cmd/running_quorum.h"

#include <fmt/format.h>

#include "client/socket_wire.h"
#include "cmd/version.h"
#include "io/posix/posix_runtime.h"
#include "operations/admin/active_controller.h"

namespace moldau::cmd {

Status check_no_running_quorum(std::span<const io::Endpoint> controllers) {
  if (controllers.empty()) return {};
  io::PosixOptions options;
  options.lanes = 1;
  options.pin = false;
  options.pool_threads = 1;
  const auto runtime = io::make_posix_runtime(std::move(options));
  client::SocketWire wire(*runtime, client::ClientSecurity(*runtime),
                          [&](const auto& done) { runtime->run_until(done); });
  for (const io::Endpoint& at : controllers) {
    client::Cluster cluster(wire, {{at}, std::chrono::seconds(2), std::string(kVersion)});
    if (const auto leader = client::find_active_controller(cluster))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format(
              "nothing was changed: controller {} leads a working quorum at {}. To replace one lost "
              "disk, start its node empty. To replace the metadata of the cluster, stop all nodes first",
              leader->id, at.text()));
  }
  return {};
}

}  // namespace moldau::cmd
