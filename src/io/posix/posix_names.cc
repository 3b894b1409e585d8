// Blocking name lookups.
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <system_error>
#include <thread>

#include "io/posix/address.h"
#include "io/posix/host_name.h"
#include "io/posix/posix_transport.h"
#include "io/posix/system_error.h"
#include "io/process/cpu.h"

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
  const auto lookup = [this, &lane](const std::string& host, NameResolver::Resolved done) {
    start_lookup(lane, host, std::move(done));
  };
  std::unique_lock lock(lookups_->mutex);
  if (lookups_->finished) return;
  NameResolver& resolver = resolvers_.try_emplace(lane.index(), lane, lookup).first->second;
  lock.unlock();
  resolver.resolve(endpoint.host, [port = endpoint.port, resolved = std::move(resolved)](
                                      const NameResolver::Addresses& found) mutable {
    if (!found) return resolved(std::unexpected(found.error()));
    std::vector<Tcp::endpoint> addresses;
    for (const std::string& address : *found) addresses.push_back(numeric({address, port}).value());
    resolved(addresses);
  });
}

// getaddrinfo cannot be cancelled. In a pool, enough dead names would occupy every thread.
void PosixTransport::start_lookup(Lane& lane, const std::string& host, NameResolver::Resolved done) {
  const auto report =
      [&lane, lookups = lookups_,
       callback = std::make_shared<NameResolver::Resolved>(std::move(done))](NameResolver::Addresses found) {
        const std::lock_guard lock(lookups->mutex);
        if (!lookups->finished) lane.post([callback, found = std::move(found)] { (*callback)(found); });
      };
  try {
    std::thread([host, report, lookups = lookups_] {
      std::unique_lock lock(lookups->mutex);
      if (lookups->finished) return;  // the process may be destroying its static objects
      name_thread("names");
      use_every_cpu();
      lock.unlock();
      const Addresses found = look_up({host, 0});
      if (!found) return report(std::unexpected(found.error()));
      std::vector<std::string> addresses;
      for (const Tcp::endpoint& address : *found) addresses.push_back(address.address().to_string());
      report(std::move(addresses));
    }).detach();
  } catch (const std::system_error&) {
    report(system_error(EAGAIN, "cannot resolve " + host));
  }
}

void PosixTransport::finish() {
  const std::lock_guard lock(lookups_->mutex);
  lookups_->finished = true;
}

}  // namespace moldau::io
