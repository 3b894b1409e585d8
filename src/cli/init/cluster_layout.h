// ClusterLayout: the nodes of a cluster that `moldau cluster init` sets up, and the texts of its files. No I/O.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::cli {

inline constexpr std::string_view kInitAdmin = "admin", kInitNodeUser = "node";

struct ClusterLayout {
  std::vector<std::string> hosts;  // the first has node id 1
  size_t controllers = 0;          // the first so many
  // On the hosts. Empty: the nodes run on this machine, each in its own folder.
  std::string config_dir, data_dir;

  static Result<ClusterLayout> parse(std::string_view text);
  std::string text() const;

  std::string addresses(std::string_view scheme, int port) const;  // of the controllers' hosts, with commas
  std::string bootstrap_servers() const;
};

// In lower case, and without brackets. INVALID_REQUEST: it is neither a host name nor an address.
Result<std::string> normalize_host(std::string_view host);
bool is_ip_address(std::string_view host);

struct NodeFile {
  size_t index = 0;    // in the layout's hosts
  std::string folder;  // on this machine; absolute
  std::string node_password;
  std::string initial_users;  // for a controller
};
std::string node_properties(const ClusterLayout& layout, const NodeFile& node);
// An entry of moldau.initial.users that has a hash in place of the password.
std::string initial_user(std::string_view name, std::string_view password, std::string_view salt);

// The administrator's settings. `authority` is the absolute path of the authority's certificate.
std::string java_properties(const ClusterLayout& layout, const std::string& authority,
                            std::string_view password);
std::string librdkafka_properties(const ClusterLayout& layout, const std::string& authority,
                                  std::string_view password);

}  // namespace moldau::cli
