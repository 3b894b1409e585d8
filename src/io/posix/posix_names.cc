// Blocking name lookups.
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>

#include "io/posix/address.h"
#include "io/posix/host_name.h"
#include "io/posix/posix_transport.h"
#include "io/posix/system_error.h"

namespace moldau::io {

// Java's rule: the reverse lookup of the host name's first address, if that name resolves to the address again, and
// otherwise the address itself. Java fails if the host name doesn't resolve; other machines may still know it.
std::string canonical_host_name() {
  std::array<char, HOST_NAME_MAX + 1> own{};
  if (::gethostname(own.data(), own.size() - 1) != 0) return "localhost";
  const auto addresses = look_up({own.data(), 0});
  if (!addresses || addresses->empty()) return own.data();
  const Tcp::endpoint& first = addresses->front();
  std::string address = endpoint_of(first).host;
  std::array<char, NI_MAXHOST> name{};
  if (::getnameinfo(first.data(), static_cast<socklen_t>(first.size()), name.data(), name.size(), nullptr, 0,
                    NI_NAMEREQD) != 0)
    return address;
  const auto confirmed = look_up({name.data(), 0});
  return confirmed && std::ranges::find(*confirmed, first) != confirmed->end() ? name.data() : address;
}

std::vector<std::string> PosixTransport::addresses_of(const std::string& host) {
  std::vector<std::string> out;
  for (const Tcp::endpoint& address : look_up({host, 0}).value_or(std::vector<Tcp::endpoint>()))
    out.push_back(endpoint_of(address).host);
  return out;
}

void PosixTransport::resolve(Lane& lane, const Endpoint& endpoint, Resolved resolved) {
  struct Lookup {
    Resolved resolved;
    std::optional<Addresses> result;
  };
  const auto lookup = std::make_shared<Lookup>();
  lookup->resolved = std::move(resolved);
  const auto done = [lookup] {
    if (lookup->result) lookup->resolved(*lookup->result);
  };
  std::unique_lock lock(mutex_);
  if (finished_) return;
  PosixPool& pool = resolvers_.try_emplace(lane.index(), "names", 1).first->second;
  lock.unlock();
  const auto work = [this, endpoint, &result = lookup->result] {
    if (!finished_) result = look_up(endpoint);
  };
  if (pool.try_run(lane, work, done)) return;
  lookup->result = system_error(EAGAIN, "cannot resolve " + endpoint.host);
  lane.post(done);
}

void PosixTransport::finish() {
  std::unique_lock lock(mutex_);
  finished_ = true;
  lock.unlock();
  for (auto& [lane, pool] : resolvers_) pool.finish();
}

}  // namespace moldau::io
