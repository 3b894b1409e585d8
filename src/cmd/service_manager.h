// ServiceManager: tells systemd (Type=notify) what state the node is in, by the datagrams of sd_notify(3).
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::cmd {

class ServiceManager {
 public:
  // `address`: the value of NOTIFY_SOCKET, a path or @ and an abstract name. Null or empty: there is no service manager.
  explicit ServiceManager(const char* address);
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  // Sends a state such as READY=1. Blocks for at most a second.
  Status notify(std::string_view state) const;

 private:
  std::string address_;
  int socket_ = -1;  // opened early: a busy node may have no descriptor left when it stops
};

}  // namespace moldau::cmd
