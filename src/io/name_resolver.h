// NameResolver: decides when a lane looks up a host name, and which addresses a connection gets. The transport supplies the
// lookup itself. Every connection starts a lookup or joins the running one, so a changed address is used at once.
//
// Invariants
//   OneLookupPerName  A name has at most one running lookup, and no name waits for the lookup of another.
//   LastAddresses     If a lookup fails or takes longer than kMaxWait, callers get the name's last addresses, if it has any.
//                     The result "no such name" removes them.
//
// Owner: one lane. Destroying it drops the callbacks.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "io/io_error.h"
#include "io/lane.h"
#include "io/lifetime.h"

namespace moldau::io {

class NameResolver {
 public:
  using Addresses = IoResult<std::vector<std::string>>;
  using Resolved = std::move_only_function<void(const Addresses&)>;
  // Calls `done` once, in a later task of the lane.
  using Lookup = std::function<void(const std::string& host, Resolved done)>;

  static constexpr Duration kMaxWait = std::chrono::milliseconds(200);
  static constexpr size_t kMaxWaitingPerName = 4096;
  static constexpr size_t kMaxNames = 4096;  // beyond that, the names without a running lookup are forgotten

  NameResolver(Lane& lane, Lookup lookup) : lane_(lane), lookup_(std::move(lookup)) {}

  // `resolved` runs in a later task.
  void resolve(const std::string& host, Resolved resolved) {
    if (names_.size() > kMaxNames)
      std::erase_if(names_, [](const auto& entry) { return !entry.second.running; });
    Name& name = names_[host];
    if (name.overdue) return post(std::move(resolved), name.last);
    if (name.waiting.size() == kMaxWaitingPerName) {
      return post(std::move(resolved),
                  std::unexpected(IoError{IoError::Kind::kUnreachable,
                                          "cannot resolve " + host + ": the name server does not respond"}));
    }
    name.waiting.push_back(std::move(resolved));
    if (std::exchange(name.running, true)) return;
    if (!name.last.empty()) {
      name.timer = lane_.after(kMaxWait, [this, &name] {
        name.overdue = true;
        complete(name, name.last);
      });
    }
    lookup_(host, lifetime_.guard([this, &name](const Addresses& found) { on_result(name, found); }));
  }

 private:
  struct Name {
    std::vector<std::string> last;
    std::vector<Resolved> waiting;
    bool running = false;
    bool overdue = false;  // the running lookup has exceeded kMaxWait, and `last` is not empty
    Timer timer;
  };

  void on_result(Name& name, const Addresses& found) {
    name.timer.cancel();
    name.running = name.overdue = false;
    if (found)
      name.last = *found;
    else if (found.error().kind == IoError::Kind::kNotFound)
      name.last.clear();
    complete(name, name.last.empty() ? found : Addresses(name.last));
  }

  void complete(Name& name, const Addresses& result) {
    for (Resolved& resolved : std::exchange(name.waiting, {})) post(std::move(resolved), result);
  }

  void post(Resolved resolved, Addresses result) {
    lane_.post(lifetime_.guard(
        [resolved = std::move(resolved), result = std::move(result)]() mutable { resolved(result); }));
  }

  Lane& lane_;
  Lookup lookup_;
  std::map<std::string, Name> names_;
  Lifetime lifetime_;
};

}  // namespace moldau::io
