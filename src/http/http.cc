#include "http/http.h"

#include <algorithm>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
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
  const auto found = std::ranges::find(headers, lower_name, &Header::name);
  if (found == headers.end()) return std::nullopt;
  return found->value;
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

std::string format_get(std::string_view host, std::string_view target) {
  beast::request_header<> request;
  request.target(target);
  request.set(beast::field::host, host);
  request.set(beast::field::user_agent, "moldau");  // web application firewalls demand one
  request.set(beast::field::connection, "close");
  return buffers_to_string(beast::fields::writer(request, kVersion, beast::verb::get).get());
}

Result<Response> parse_response(std::string_view text) {
  if (!text.starts_with("HTTP/")) return fail(ErrorCode::kCorruptMessage, "the response is not HTTP");
  beast::response_parser<beast::string_body> parser;
  parser.header_limit(kMaxResponseHeadBytes);
  parser.body_limit(text.size());  // Beast reserves the length that the server announces
  boost::system::error_code error;
  try {
    while (!error && !parser.is_done() && !text.empty())
      text.remove_prefix(parser.put(Input(text.data(), text.size()), error));
  } catch (const std::length_error&) {  // the header limit does not apply to the trailer of a chunked body
    error = beast::error::header_limit;
  }
  if (!error && !parser.is_done()) parser.put_eof(error);
  if (error == beast::error::need_more || error == beast::error::partial_message ||
      error == beast::error::body_limit)
    return fail(ErrorCode::kNetworkException, "the response is incomplete");
  if (error) return fail(ErrorCode::kCorruptMessage, "the response is not HTTP: " + error.message());
  auto& response = parser.get();
  return Response{static_cast<int>(response.result_int()), response[beast::field::content_type],
                  std::move(response.body()), joined_headers(response)};
}

}  // namespace moldau::http
