// LookupCache: what was loaded from a registry, or the reason why it could not be. Any thread may call it.
//
// Invariants
//   bounded  It holds at most kMaxCachedLookups entries, whose `bytes` add up to kMaxCachedBytes. The least recently used go first.
//   fresh    A value is stale after its lifetime, a failure after kRetryAfter.
//   outage   A value stays in use while the registry is unavailable.
#pragma once
#include <algorithm>
#include <map>
#include <mutex>

#include "client/registry/registry_client.h"

namespace moldau::registry {

inline constexpr size_t kMaxCachedLookups = 500;
inline constexpr size_t kMaxCachedBytes = 2 * kMaxSchemaBytes;

enum class Reload { kNever, kIfStale, kAlways };

template <class Value>
class LookupCache {
 public:
  LookupCache(Now now, Duration lifetime) : now_(std::move(now)), lifetime_(lifetime) {}

  // `load` runs without a lock, so two threads may load the same key.
  Result<Value> get(const std::string& key, Reload reload, const std::function<Result<Value>()>& load) {
    if (reload != Reload::kAlways) {
      const std::lock_guard lock(mutex_);
      if (const auto at = entries_.find(key); at != entries_.end()) {
        Entry& entry = at->second;
        entry.used = now_();
        if (entry.used < entry.stale_at || reload == Reload::kNever) return entry.loaded;
      }
    }
    if (reload == Reload::kNever)
      return fail(ErrorCode::kRequestTimedOut, "its schema was not loaded in time; try again");
    return store(key, load());
  }

 private:
  struct Entry {
    Result<Value> loaded;
    Instant used, stale_at;
  };

  Result<Value> store(const std::string& key, Result<Value> loaded) {
    const std::lock_guard lock(mutex_);
    const Instant now = now_();
    const Instant stale_at = now + (loaded ? lifetime_ : kRetryAfter);
    const bool is_outage = !loaded && loaded.error().code == ErrorCode::kBrokerNotAvailable;
    if (const auto old = entries_.find(key); is_outage && old != entries_.end() && old->second.loaded)
      loaded = old->second.loaded;
    entries_.insert_or_assign(key, Entry{loaded, now, stale_at});
    while (is_overfull())
      entries_.erase(
          std::ranges::min_element(entries_, {}, [](const auto& entry) { return entry.second.used; }));
    return loaded;
  }

  bool is_overfull() const {
    size_t bytes = 0;
    for (const auto& [key, entry] : entries_)
      bytes += key.size() + (entry.loaded ? entry.loaded->bytes : entry.loaded.error().message.size());
    return entries_.size() > kMaxCachedLookups || bytes > kMaxCachedBytes;
  }

  const Now now_;
  const Duration lifetime_;
  std::mutex mutex_;
  std::map<std::string, Entry> entries_;
};

}  // namespace moldau::registry
