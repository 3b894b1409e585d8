// UrlReader: reads the one URL of its settings: a file, or a page over HTTP or HTTPS. Only GET follows redirects.
// Time and size are limited. Any lane may use it.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/runtime.h"
#include "security/sasl/mechanisms/settings.h"

namespace moldau::sasl {

class UrlReader {
 public:
  static constexpr size_t kMaxBytes = 1 << 20;
  struct Post {
    std::string authorization, form;
  };
  using Done = std::move_only_function<void(Result<std::string>)>;

  // Reads the stores of the ssl.* options.
  static Result<std::unique_ptr<UrlReader>> load(io::Runtime& runtime, HttpSettings settings);
  UrlReader(io::Runtime& runtime, HttpSettings settings, std::unique_ptr<io::Transport> tls)
      : runtime_(runtime), settings_(std::move(settings)), tls_(std::move(tls)) {}

  // Sends GET if `post` is null. `done` runs later, on `lane`. Destroying the result there cancels the request.
  // Errors: INVALID_CONFIG if a file is missing or may not be read, otherwise NETWORK_EXCEPTION.
  [[nodiscard]] std::shared_ptr<void> read(io::Lane& lane, const Post* post, Done done) const;

 private:
  io::Runtime& runtime_;
  const HttpSettings settings_;
  std::unique_ptr<io::Transport> tls_;  // null unless the URL is https
};

}  // namespace moldau::sasl
