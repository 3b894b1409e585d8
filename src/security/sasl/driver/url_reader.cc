#include "security/sasl/driver/url_reader.h"

#include <fmt/format.h>

#include <utility>

#include "base/escape.h"
#include "base/json/json.h"
#include "base/quote.h"
#include "http/client/client.h"
#include "io/lifetime.h"
#include "security/tls/transport.h"

namespace moldau::sasl {
namespace {

constexpr int kMaxRedirects = 5;

// Of an error's body, only the code of RFC 6749 is shown: the rest may repeat the request.
std::string status_text(const http::Response& response) {
  const auto body = json::parse(response.body);
  const auto code = json::as_string(json::find(body ? &*body : nullptr, "error"));
  return fmt::format("the server responded with the status {}{}", response.status,
                     code ? " and the error " + quote(*code) : "");
}

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

class UrlRequest {
 public:
  UrlRequest(io::Transport& transport, io::Lane& lane, const HttpSettings& settings, UrlReader::Done done)
      : client_(lane, transport),
        url_(settings.url),
        timeout_(settings.timeout),
        done_(std::move(done)),
        timer_(lane.after(timeout_, [this] { give_up("it did not respond in time"); })) {}

  void send(const UrlReader::Post* post) {
    http::ClientRequest request{.to = {url_.host, url_.port},
                                .target = url_.path,
                                .timeout = timeout_,
                                .max_response_bytes = UrlReader::kMaxBytes};
    has_credentials_ = post != nullptr;
    if (post) {
      request.method = "POST";
      request.headers = {{"Accept", "application/json"},
                         {"Authorization", post->authorization},
                         {"Content-Type", "application/x-www-form-urlencoded"}};
      request.body = post->form;
    }
    request.headers.push_back({"Host", url_.authority});
    pending_ = client_.send(std::move(request), std::bind_front(&UrlRequest::on_response, this));
  }

  void read_file(io::Runtime& runtime, io::Lane& lane) {
    runtime.pool().call(
        lane,
        [&files = runtime.files(), path = url_.path] { return files.read_whole(path, UrlReader::kMaxBytes); },
        lifetime_.guard(std::bind_front(&UrlRequest::file_read, this)));
  }

 private:
  void file_read(io::IoResult<std::string> text) {
    if (text) return finish(*std::move(text));
    const io::IoError::Kind kind = text.error().kind;
    const bool needs_operator = kind == io::IoError::Kind::kNotFound || kind == io::IoError::Kind::kDenied;
    give_up(text.error().message, needs_operator ? ErrorCode::kInvalidConfig : ErrorCode::kNetworkException);
  }

  void on_response(http::ClientResult response) {
    if (!response && response.error().kind == http::ClientError::Kind::kTooLarge)
      return give_up("its response is larger than 1 MiB");
    if (!response) return give_up(response.error().message);
    if (is_redirect(response->status) && !has_credentials_)
      return follow(response->header("location").value_or(""));
    if (response->status != 200 && response->status != 201) return give_up(status_text(*response));
    finish(std::move(response->body));
  }

  void follow(std::string_view location) {
    if (++redirects_ > kMaxRedirects)
      return give_up(fmt::format("it redirects more than {} times", kMaxRedirects));
    auto target = http::resolve_redirect(url_, location);
    if (!target) return give_up("the target of its redirect is refused: " + target.error().message);
    url_ = *std::move(target);
    send(nullptr);
  }

  void give_up(std::string_view why, ErrorCode code = ErrorCode::kNetworkException) {
    finish(fail(code, fmt::format("cannot read {}: {}", escape_controls(url_.text()), why)));
  }

  void finish(Result<std::string> result) {
    timer_.cancel();
    pending_.reset();
    lifetime_.end();
    std::exchange(done_, nullptr)(std::move(result));  // may destroy this request
  }

  http::Client client_;
  http::Url url_;
  const Duration timeout_;
  int redirects_ = 0;
  bool has_credentials_ = false;
  UrlReader::Done done_;
  io::Timer timer_;  // for a file, or for all redirects together
  std::shared_ptr<void> pending_;
  io::Lifetime lifetime_;
};

}  // namespace

Result<std::unique_ptr<UrlReader>> UrlReader::load(io::Runtime& runtime, HttpSettings settings) {
  std::unique_ptr<io::Transport> transport;
  if (settings.url.scheme == http::Url::Scheme::kHttps) {
    TRY_ASSIGN(tls::Settings ssl, tls::read_settings([&](std::string_view key) -> std::optional<std::string> {
                 const auto found = settings.ssl.find(key);
                 return found == settings.ssl.end() ? std::nullopt : std::optional(found->second);
               }));
    TRY_ASSIGN(auto context, tls::Context::load(std::move(ssl), {.connects = true}, runtime.files()));
    transport = std::make_unique<tls::Transport>(runtime, std::move(context));
  }
  return std::make_unique<UrlReader>(runtime, std::move(settings), std::move(transport));
}

std::shared_ptr<void> UrlReader::read(io::Lane& lane, const Post* post, Done done) const {
  auto request =
      std::make_shared<UrlRequest>(tls_ ? *tls_ : runtime_.transport(), lane, settings_, std::move(done));
  if (settings_.url.scheme == http::Url::Scheme::kFile)
    request->read_file(runtime_, lane);
  else
    request->send(post);
  return request;
}

}  // namespace moldau::sasl
