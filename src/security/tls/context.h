// Context: the keys, trusted certificates and protocol choices that new connections get. Immutable; any thread may use it.
// A connection keeps the context that it began with.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "io/file_system.h"
#include "security/tls/settings.h"

struct ssl_ctx_st;

namespace moldau::tls {

struct Roles {
  bool accepts = false;
  bool connects = false;
};

// Changes when a file of the settings is rewritten or replaced.
std::string store_fingerprint(const Settings& settings, io::FileSystem& files);

class Context {
 public:
  // Reads the stores and derives their keys, which takes some milliseconds. INVALID_CONFIG names the key and the file.
  static Result<std::shared_ptr<const Context>> load(Settings settings, Roles roles, io::FileSystem& files);

  const Settings& settings() const { return settings_; }
  const std::string& fingerprint() const { return fingerprint_; }  // of the stores, before they were read
  ssl_ctx_st* server() const { return server_.get(); }             // null without that role
  ssl_ctx_st* client() const { return client_.get(); }

  struct Identity {  // of one certificate of the key store
    std::string subject;
    std::vector<std::string> alternative_names;  // sorted
    WallMs valid_from_ms = 0, expires_ms = 0;
  };
  const std::vector<Identity>& identities() const { return identities_; }

 private:
  Settings settings_;
  std::string fingerprint_;
  std::shared_ptr<ssl_ctx_st> server_, client_;
  std::vector<Identity> identities_;
};

}  // namespace moldau::tls
