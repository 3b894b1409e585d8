#include "security/sasl/driver/url_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/ascii.h"
#include "base/escape.h"
#include "base/json/json.h"
#include "base/quote.h"
#include "http/http.h"
#include "security/tls/transport.h"

namespace moldau::sasl {
namespace {

constexpr int kMaxRedirects = 5;

std::string format_request(const http::Url& url, const UrlReader::Post* post) {
  if (!post) return http::format_get(url.authority, url.path);
  return fmt::format(
      "POST {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: moldau\r\nConnection: close\r\n"
      "Accept: application/json\r\nAuthorization: {}\r\n"
      "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{}",
      url.path, url.authority, post->authorization, post->form.size(), post->form);
}

// Of an error's body, only the code of RFC 6749 is shown: the rest may repeat the request.
std::string status_text(const http::Response& response) {
  const auto body = json::parse(response.body);
  const auto code = json::as_string(json::find(body ? &*body : nullptr, "error"));
  return fmt::format("the server responded with the status {}{}", response.status,
                     code ? " and the error " + quote(*code) : "");
}

std::string_view header_of(const http::Response& response, std::string_view lower_name) {
  const auto found = std::ranges::find(response.headers, lower_name, &http::Header::name);
  return found == response.headers.end() ? std::string_view() : std::string_view(found->value);
}

// Otherwise the body ends when the server closes the connection.
bool is_delimited(const http::Response& response) {
  return !header_of(response, "content-length").empty() ||
         lower_case(header_of(response, "transfer-encoding")).ends_with("chunked");
}

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

class UrlRequest : public std::enable_shared_from_this<UrlRequest> {
 public:
  UrlRequest(io::Transport& transport, io::Lane& lane, http::Url url, UrlReader::Done done)
      : transport_(transport), lane_(lane), url_(std::move(url)), done_(std::move(done)) {}

  // Wraps a member function for a callback that may come after the request was cancelled or has ended.
  template <class... Args>
  auto bind(void (UrlRequest::*function)(Args...)) {
    return [weak = weak_from_this(), function](Args... args) {
      if (const auto self = weak.lock(); self && self->done_)
        ((*self).*function)(std::forward<Args>(args)...);
    };
  }

  void limit(Duration timeout) { timer_ = lane_.after(timeout, bind(&UrlRequest::time_out)); }

  void send(const UrlReader::Post* post) {
    has_credentials_ = post != nullptr;
    unsent_ = format_request(url_, post);
    transport_.connect(lane_, {url_.host, url_.port}, bind(&UrlRequest::connected));
  }

  void file_read(io::IoResult<std::string> text) {
    if (text) return finish(*std::move(text));
    const io::IoError::Kind kind = text.error().kind;
    const bool needs_operator = kind == io::IoError::Kind::kNotFound || kind == io::IoError::Kind::kDenied;
    give_up(text.error().message, needs_operator ? ErrorCode::kInvalidConfig : ErrorCode::kNetworkException);
  }

 private:
  void time_out() { give_up("it did not respond in time"); }

  void connected(io::IoResult<std::unique_ptr<io::Socket>> socket) {
    if (!socket) return give_up(socket.error().message);
    socket_ = *std::move(socket);
    write();
  }

  void write() {
    while (!unsent_.empty()) {
      const Bytes part = as_bytes(unsent_);
      const auto sent = socket_->write_some(std::span(&part, 1));
      if (!sent) return give_up(sent.error().message);
      if (*sent == 0) return socket_->when_writable(bind(&UrlRequest::write));
      unsent_.erase(0, *sent);
    }
    read();
  }

  void read() {
    std::array<uint8_t, 16384> space{};
    io::IoResult<size_t> count;
    while ((count = socket_->read_some(MutableBytes(space))) && *count > 0) {
      received_ += as_text(Bytes(space).first(*count));
      if (received_.size() > UrlReader::kMaxBytes) return give_up("its response is larger than 1 MiB");
    }
    auto response = http::parse_response(received_);
    if (count && !(response && is_delimited(*response)))
      return socket_->when_readable(bind(&UrlRequest::read));
    if (received_.empty()) return give_up(count.error().message);
    if (!response) return give_up(response.error().message);
    if (is_redirect(response->status) && !has_credentials_) return follow(header_of(*response, "location"));
    if (response->status != 200 && response->status != 201) return give_up(status_text(*response));
    finish(std::move(response->body));
  }

  void follow(std::string_view location) {
    if (++redirects_ > kMaxRedirects)
      return give_up(fmt::format("it redirects more than {} times", kMaxRedirects));
    auto target = http::resolve_redirect(url_, location);
    if (!target) return give_up("the target of its redirect is refused: " + target.error().message);
    url_ = *std::move(target);
    socket_.reset();
    received_.clear();
    send(nullptr);
  }

  void give_up(std::string_view why, ErrorCode code = ErrorCode::kNetworkException) {
    finish(fail(code, fmt::format("cannot read {}: {}", escape_controls(url_.text()), why)));
  }

  void finish(Result<std::string> result) {
    timer_.cancel();
    socket_.reset();
    std::exchange(done_, nullptr)(std::move(result));
  }

  io::Transport& transport_;
  io::Lane& lane_;
  http::Url url_;
  int redirects_ = 0;
  bool has_credentials_ = false;
  UrlReader::Done done_;
  io::Timer timer_;
  std::unique_ptr<io::Socket> socket_;
  std::string unsent_, received_;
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
  const http::Url& url = settings_.url;
  auto request =
      std::make_shared<UrlRequest>(tls_ ? *tls_ : runtime_.transport(), lane, url, std::move(done));
  request->limit(settings_.timeout);
  if (url.scheme == http::Url::Scheme::kFile) {
    runtime_.pool().call(
        lane, [&files = runtime_.files(), path = url.path] { return files.read_whole(path, kMaxBytes); },
        request->bind(&UrlRequest::file_read));
  } else {
    request->send(post);
  }
  return request;
}

}  // namespace moldau::sasl
