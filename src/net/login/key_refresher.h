// KeyRefresher: keeps the key set (JWKS) of a listener up to date.
//
// Invariants
//   K1  without a key set, every token is rejected
//   K2  a failed refresh keeps the previous keys (but see K4), and is retried with a growing delay
//   K3  tokens with unknown key ids cause at most one refresh in kMinRefreshInterval
//   K4  a file is read every kFileCheckInterval. Its keys are dropped when it has been missing or invalid for kFileGracePeriod:
//       an edit that withdraws a key may break the file, but a file that is being rewritten must not fail logins
// Owner: the control lane. validate() and when_tried() may be called on any lane.
#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "security/sasl/driver/url_reader.h"

namespace moldau::sasl {

class KeyRefresher {
 public:
  static constexpr Duration kMinRefreshInterval = std::chrono::seconds(10);
  static constexpr Duration kFileCheckInterval = std::chrono::seconds(1);
  static constexpr Duration kFileGracePeriod = std::chrono::seconds(3);

  // Begins the first fetch.
  KeyRefresher(io::Runtime& runtime, SignedTokens settings, std::unique_ptr<UrlReader> reader);
  void close();

  // Runs `task` on `lane` once the first fetch has succeeded or failed: a client takes a rejection for final.
  void when_tried(io::Lane& lane, io::Task task);
  Result<Identity> validate(std::string_view token, WallMs now);

 private:
  void fetch();
  void fetched(const Result<std::string>& document);
  Status use_document(const std::string& document);
  void refresh_failed(const Error& error);
  bool reads_file() const { return settings_.key_set.url.scheme == http::Url::Scheme::kFile; }
  void refresh_early();
  void release_waiting();

  io::Runtime& runtime_;
  const SignedTokens settings_;
  const std::unique_ptr<UrlReader> reader_;
  std::shared_ptr<void> request_;
  io::Timer timer_;
  int64_t failures_ = 0;
  std::optional<std::string> document_;  // the source of keys_
  std::optional<Instant> file_invalid_since_;
  std::optional<Instant> last_early_refresh_;
  std::atomic<bool> early_refresh_requested_ = false;
  io::Lifetime open_;
  const io::Lifetime::Watch is_open_ = open_.watch();  // for other lanes

  std::mutex mutex_;  // guards the rest
  std::shared_ptr<const KeySet> keys_;
  bool tried_ = false;
  std::vector<std::pair<io::Lane*, io::Task>> waiting_;
};

}  // namespace moldau::sasl
