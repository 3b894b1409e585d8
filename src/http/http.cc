#include "http/http.h"

#include <algorithm>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <map>
#include <stdexcept>

#include "base/ascii.h"

namespace moldau::http {
namespace {

namespace beast = boost::beast::http;
using boost::beast::buffers_to_string;
using Input = boost::beast::net::const_buffer;

constexpr unsigned kVersion = 11;
// Gateways add long policies and cookies.
constexpr uint32_t kMaxResponseHeadBytes = 64 << 10;
constexpr std::string_view kResponseStart = "HTTP/", kLastChunk = "0\r\n\r\n";

std::vector<Header> joined_headers(const beast::fields& fields) {
  std::map<std::string, std::string> by_name;
  for (const auto& field : fields) {
    const auto [at, is_new] = by_name.try_emplace(lower_case(field.name_string()));
    at->second.append(is_new ? "" : ", ").append(std::string_view(field.value()));
  }
  std::vector<Header> headers;
  headers.reserve(by_name.size());
  for (auto& [name, value] : by_name) headers.push_back({name, std::move(value)});
  return headers;
}

std::optional<std::string_view> find_header(const std::vector<Header>& headers, std::string_view lower_name) {
  const auto found = std::ranges::find(headers, lower_name, &Header::name);
  if (found == headers.end()) return std::nullopt;
  return found->value;
}

std::unexpected<Error> not_http(boost::system::error_code error = {}) {
  return fail(ErrorCode::kCorruptMessage, "the response is not HTTP" + (error ? ": " + error.message() : ""));
}

}  // namespace

std::string_view query_value(std::string_view query, std::string_view key) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    if (pair.starts_with(key) && pair.substr(key.size()).starts_with('=')) return pair.substr(key.size() + 1);
  }
  return {};
}

std::optional<std::string_view> RequestHead::header(std::string_view lower_name) const {
  return find_header(headers, lower_name);
}

std::optional<std::string_view> Response::header(std::string_view lower_name) const {
  return find_header(headers, lower_name);
}

Result<std::optional<RequestHead>> parse_request_head(std::string_view text, uint32_t max_size) {
  beast::request_parser<beast::empty_body> parser;
  parser.header_limit(max_size);
  parser.body_limit(boost::none);
  boost::system::error_code error;
  const size_t size = parser.put(Input(text.data(), text.size()), error);
  if (error == beast::error::need_more && text.size() < max_size) return std::nullopt;
  if (error || !parser.is_header_done()) return invalid_request("malformed or oversized HTTP request");
  const auto& request = parser.get();
  const std::string_view target = request.target();
  const size_t mark = target.find('?');
  return RequestHead{
      size,
      request.method_string(),
      std::string(target.substr(0, mark)),
      mark == target.npos ? "" : std::string(target.substr(mark + 1)),
      request.keep_alive(),
      !parser.is_done(),
      parser.chunked() ? std::nullopt : std::optional<uint64_t>(parser.content_length().value_or(0)),
      joined_headers(request),
      request.version() >= kVersion && lower_case(request[beast::field::expect]) == "100-continue"};
}

struct ChunkedBody::Beast : beast::request_parser<beast::buffer_body> {};

ChunkedBody::ChunkedBody() : parser_(std::make_unique<Beast>()) {
  constexpr std::string_view kHead = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  parser_->body_limit(boost::none);
  boost::system::error_code error;
  parser_->put(Input(kHead.data(), kHead.size()), error);
}

ChunkedBody::~ChunkedBody() = default;

Result<bool> ChunkedBody::take(std::string& text, std::string& body) {
  body.resize(body.size() + text.size());
  auto& space = parser_->get().body();
  space.data = body.data() + body.size() - text.size();
  space.size = text.size();
  boost::system::error_code error;
  size_t used = 0;
  while (!error && !parser_->is_done() &&
         text.size() - used >= kLastChunk.size())  // Beast 1.81 asserts the last
    used += parser_->put(Input(text.data() + used, text.size() - used), error);
  body.resize(body.size() - space.size);
  text.erase(0, used);
  if (error && error != beast::error::need_more)
    return invalid_request("The chunks of the body are malformed.");
  return parser_->is_done();
}

std::string format_response_head(const Response& response, bool keep_alive) {
  beast::fields fields;
  if (response.status != 204 && response.status != 304)
    fields.set(beast::field::content_length, std::to_string(response.body.size()));
  if (!response.body.empty()) fields.set(beast::field::content_type, response.content_type);
  if (response.status == 405) fields.set(beast::field::allow, "GET, HEAD");
  for (const Header& header : response.headers) fields.set(header.name, header.value);
  if (!keep_alive) fields.set(beast::field::connection, "close");
  return buffers_to_string(
      beast::fields::writer(fields, kVersion, static_cast<unsigned>(response.status)).get());
}

Result<std::string> format_request_head(std::string_view method, std::string_view host,
                                        std::string_view target, const std::vector<Header>& headers,
                                        uint64_t body_size, bool keep_alive) try {
  beast::request_header<> request;
  request.method_string(method);
  request.target(target);
  const auto own_host = std::ranges::find(headers, "Host", &Header::name);
  request.set(beast::field::host, own_host == headers.end() ? host : own_host->value);
  request.set(beast::field::user_agent, "moldau");  // web application firewalls demand one
  if (!keep_alive) request.set(beast::field::connection, "close");
  for (const auto& [name, value] : headers) {
    if (value.find_first_of("\r\n") != value.npos)
      return invalid_request("the header " + name + " has a line break");
    if (name != "Host") request.set(name, value);
  }
  if (body_size > 0 || method == "POST" || method == "PUT")
    request.set(beast::field::content_length, std::to_string(body_size));
  return buffers_to_string(beast::fields::writer(request, kVersion, request.method()).get());
} catch (const std::length_error&) {
  return invalid_request("a header of the request is longer than 64 KiB");
}

struct ResponseParser::Beast : beast::response_parser<beast::buffer_body> {};

ResponseParser::ResponseParser(std::string_view request_method) : expects_body_(request_method != "HEAD") {}
ResponseParser::~ResponseParser() = default;

Status ResponseParser::put(std::string_view text) try {
  if (has_head_ && unparsed_.empty()) return parse_body(text);
  unparsed_ += text;
  for (size_t before = 0;
       !has_head_ && unparsed_.size() >= kResponseStart.size() && unparsed_.size() != before;) {
    before = unparsed_.size();
    TRY(parse_head());
  }
  return has_head_ ? parse_body(unparsed_) : Status();
} catch (const std::length_error&) {  // the header limit does not apply to the trailer of a chunked body
  return not_http(beast::error::header_limit);
}

// Begins again each time, because Beast applies the header limit to each call.
Status ResponseParser::parse_head() {
  if (!unparsed_.starts_with(kResponseStart)) return not_http();
  parser_ = std::make_unique<Beast>();
  parser_->header_limit(kMaxResponseHeadBytes);
  parser_->body_limit(boost::none);
  parser_->skip(!expects_body_);
  boost::system::error_code error;
  const size_t size = parser_->put(Input(unparsed_.data(), unparsed_.size()), error);
  if (error == beast::error::need_more) return {};
  if (error) return not_http(error);
  unparsed_.erase(0, size);
  const auto& head = parser_->get();
  has_head_ = head.result_int() / 100 != 1;  // another response follows a 1xx
  response_ = {
      static_cast<int>(head.result_int()), head[beast::field::content_type], {}, joined_headers(head)};
  return {};
}

Status ResponseParser::parse_body(std::string_view rest) {
  std::string& body = response_.body;
  body.resize_and_overwrite(body.size() + rest.size(),
                            [size = body.size() + rest.size()](char*, size_t) { return size; });
  auto& space = parser_->get().body();
  space.data = body.data() + body.size() - rest.size();
  space.size = rest.size();
  const size_t min_size = parser_->chunked() ? kLastChunk.size() : 1;  // Beast 1.81 asserts this
  boost::system::error_code error;
  while (!error && !parser_->is_done() && rest.size() >= min_size)
    rest.remove_prefix(parser_->put(Input(rest.data(), rest.size()), error));
  body.resize(body.size() - space.size);
  unparsed_ = rest;
  if (error && error != beast::error::need_more) return not_http(error);
  if (error && unparsed_.size() > kMaxResponseHeadBytes) return not_http(beast::error::header_limit);
  return {};
}

Status ResponseParser::put_end() {
  if (!parser_) return not_http();
  boost::system::error_code error;
  if (!parser_->is_done()) parser_->put_eof(error);
  return error || !has_head_ ? fail(ErrorCode::kNetworkException, "the response is incomplete") : Status();
}

bool ResponseParser::is_done() const {
  return has_head_ && parser_->is_done();
}

bool ResponseParser::allows_reuse() const {
  return parser_->keep_alive() && unparsed_.empty();
}

}  // namespace moldau::http
