#include <gtest/gtest.h>

#include "http/client/client.h"
#include "sim/cluster/node_process.h"

namespace moldau::admin {
namespace {

TEST(AdminPort, ServesOnItsOwnLaneWhileTheNodeStartsAndStops) {
  std::map<int, int> statuses;
  for (uint64_t seed = 0; seed < 40; ++seed) {
    sim::SimWorld world({.seed = seed});
    config::Properties properties = sim::single_node_properties("node");
    properties["moldau.admin.listener"] = "node:9404";
    const auto make = [&](io::Runtime& at) { return std::make_unique<sim::NodeProcess>(at, properties); };
    auto& node = world.add_node("node", make, {.isolation = {true, true, true}}).process<sim::NodeProcess>();
    sim::SimNode& user = world.add_node("user");
    http::Client client(user.runtime().control_lane(), user.runtime().transport());
    std::map<std::string, std::shared_ptr<void>> requests;
    const std::function<void(const char*)> poll = [&](const char* path) {
      requests[path] = client.send({.to = {"node", 9404}, .target = path}, [&, path](const auto& response) {
        if (response) ++statuses[response->status];
        if (!node.has_stopped()) poll(path);
      });
    };
    for (const char* path : {"/metrics", "/ready", "/live", "/health"}) user.post([&, path] { poll(path); });
    world.after(from_ms(static_cast<int64_t>(seed * seed / 4)), [&] { node.stop(); });
    EXPECT_TRUE(world.run_until([&] { return node.has_stopped(); }, std::chrono::seconds(10))) << seed;
    world.run_for(std::chrono::seconds(60));
  }
  for (const int status : {200, 204, 503}) EXPECT_GT(statuses[status], 0) << status;
}

}  // namespace
}  // namespace moldau::admin
