// HTTP/1.1 messages as text. Only http.cc includes Boost.Beast, which is slow to compile.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::http {

struct Header {
  std::string name, value;
};

struct Response {
  int status = 200;
  std::string content_type;
  std::string body;
  std::vector<Header> headers{};  // further ones that a server sends

  std::optional<std::string_view> header(std::string_view lower_name) const;  // of a parsed response
};

// ---- for a server

struct RequestHead {
  size_t size = 0;  // bytes of the text that it takes
  std::string method, path, query;
  bool keep_alive = false;
  bool has_body = false;
  std::optional<uint64_t> body_size = 0;  // nothing: the body is chunked
  // Names are in lower case. The values of a repeated header are joined by commas.
  std::vector<Header> headers;
  bool expects_continue = false;  // the client waits for kContinue before it sends the body

  std::optional<std::string_view> header(std::string_view lower_name) const;
};

inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// The request at the front of `text`. Nothing: more text is needed. INVALID_REQUEST: malformed, or longer than `max_size`.
Result<std::optional<RequestHead>> parse_request_head(std::string_view text, uint32_t max_size);

// Parses a request's body that comes in chunks.
class ChunkedBody {
 public:
  ChunkedBody();
  ~ChunkedBody();

  // Moves what it can from the front of `text` to the end of `body`. True: the body is complete. INVALID_REQUEST: it is malformed.
  Result<bool> take(std::string& text, std::string& body);

 private:
  struct Beast;
  std::unique_ptr<Beast> parser_;
};

// The status line and the headers, up to the body. A response with 405 allows GET and HEAD, unless it has an Allow header.
std::string format_response_head(const Response& response, bool keep_alive);

// The value of `key` in a query, not decoded: topic names and numbers need no escapes. Empty if it is missing.
std::string_view query_value(std::string_view query, std::string_view key);

// ---- for a client

// INVALID_REQUEST: a header has a line break or is too long.
Result<std::string> format_request_head(std::string_view method, std::string_view host,
                                        std::string_view target, const std::vector<Header>& headers,
                                        uint64_t body_size, bool keep_alive);

// Parses one response as it arrives. NETWORK_EXCEPTION: it ends early. CORRUPT_MESSAGE: it is not HTTP.
class ResponseParser {
 public:
  explicit ResponseParser(std::string_view request_method);
  ~ResponseParser();

  Status put(std::string_view text);
  Status put_end();  // the server has closed the connection
  bool is_done() const;
  bool allows_reuse() const;  // of the connection, once it is done
  bool is_tls_alert() const { return !has_head_ && unparsed_.starts_with("\x15\x03"); }
  Response& response() { return response_; }  // put() appends to the body, which the caller may empty

 private:
  struct Beast;
  Status parse_head();
  Status parse_body(std::string_view rest);

  std::unique_ptr<Beast> parser_;
  const bool expects_body_;
  bool has_head_ = false;
  std::string unparsed_;
  Response response_;
};

}  // namespace moldau::http
