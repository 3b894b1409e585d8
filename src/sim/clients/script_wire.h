// ScriptWire: runs code that waits, as the commands' does, beside the rest of a simulated world. The script has a stack of its own,
// and runs only within tasks of the clients' lane.
// Owner: one lane of a client node.
#pragma once
#include <ucontext.h>

#include <map>

#include "client/cluster.h"
#include "io/lifetime.h"
#include "sim/clients/client_world.h"
#include "sim/clients/kafka_connection.h"

namespace moldau::sim {

class ScriptWire final : public client::Wire {
 public:
  ScriptWire(const ClientWorld& world, std::function<void()> script);
  // Lets the script run to its end: all its requests fail, and its waits take no time.
  ~ScriptWire() override;
  ScriptWire(const ScriptWire&) = delete;
  ScriptWire& operator=(const ScriptWire&) = delete;

  void start();
  bool is_ending() const { return is_ending_; }
  client::ClusterOptions cluster_options() const;

  std::vector<io::IoResult<Buffer>> exchange(std::vector<client::Outgoing> batch, Duration limit) override;
  void cancel_when(std::function<bool()> /*cancelled*/) override {}
  io::IoResult<http::Response> get(const io::Endpoint& at, const std::string& target,
                                   Duration limit) override;
  std::vector<std::string> addresses_of(const std::string& host) override { return {host}; }
  void pause(Duration how_long) override;
  Instant now() const override { return world_.lane.clock().now() + skipped_; }

 private:
  static void enter();
  void resume();
  void wait_for(const std::function<bool()>& condition, Instant until);
  void connect(const std::vector<client::Outgoing>& batch, Instant until);

  const ClientWorld& world_;
  const std::function<void()> script_;
  std::unique_ptr<char[]> stack_;
  ucontext_t own_{}, caller_{};
  bool is_waiting_ = false, is_ending_ = false;
  Duration skipped_{};
  std::map<std::string, std::shared_ptr<KafkaConnection>> connections_;  // by host
  io::Lifetime lifetime_;
};

}  // namespace moldau::sim
