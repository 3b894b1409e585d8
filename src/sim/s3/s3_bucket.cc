#include "sim/s3/s3_bucket.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/bytes.h"
#include "http/url.h"
#include "sim/prng.h"

namespace moldau::sim {
namespace {

std::string xml_element(std::string_view name, std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : std::string(1, c);
  return fmt::format("<{0}>{1}</{0}>", name, escaped);
}

http::Response xml_response(std::string_view root, std::string_view content, int status = 200) {
  return {status, "application/xml",
          fmt::format("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{0}>{1}</{0}>", root, content)};
}

std::vector<std::string_view> xml_texts(std::string_view xml, std::string_view name) {
  const std::string tag = fmt::format("<{}>", name);
  std::vector<std::string_view> texts;
  for (size_t at = xml.find(tag); at != std::string_view::npos; at = xml.find(tag)) {
    xml.remove_prefix(at + tag.size());
    texts.push_back(xml.substr(0, xml.find('<')));
  }
  return texts;
}

std::string s3_parameter(std::string_view query, std::string_view name) {
  return http::percent_decode(http::query_value(query, name)).value_or("");
}

bool has_s3_parameter(std::string_view query, std::string_view name) {
  return fmt::format("&{}", query).contains(fmt::format("&{}", name));
}

int64_t leading_number(std::string_view text, int64_t otherwise) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

std::string s3_time(WallMs ms) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(std::time_t{ms / 1000}), ms % 1000);
}

std::string entity_tag(std::string_view bytes) {
  return fmt::format("{:016x}", fold(0, bytes));
}

http::Response stored_response(std::string_view bytes) {
  return {.headers = {{"ETag", '"' + entity_tag(bytes) + '"'}}};
}

std::string md5_in_base64(std::string_view bytes) {
  std::array<uint8_t, 16> digest{};
  std::array<uint8_t, 25> text{};
  EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_md5(), nullptr);
  EVP_EncodeBlock(text.data(), digest.data(), digest.size());
  return {text.begin(), text.end() - 1};
}

}  // namespace

http::Response s3_error(int status, std::string_view code) {
  return xml_response("Error", xml_element("Code", code) + xml_element("Message", "simulated"), status);
}

http::Response S3Bucket::serve(const S3Request& request, WallMs now_ms) {
  const http::RequestHead& head = request.head;
  const std::string root = fmt::format("/{}/", kName), path = http::percent_decode(head.path).value_or("");
  if (!(path + "/").starts_with(root)) return s3_error(404, "NoSuchBucket");
  if (const auto md5 = head.header("content-md5"); md5 && *md5 != md5_in_base64(request.body))
    return s3_error(400, "BadDigest");
  const std::string key = path.substr(std::min(root.size(), path.size()));
  const bool reads = head.method == "GET" || head.method == "HEAD";
  const bool about_uploads = has_s3_parameter(head.query, "uploads");
  if (key.empty() && reads) return about_uploads ? list_uploads(head.query) : list_objects(head.query);
  if (key.empty()) return s3_error(501, "NotImplemented");
  if (about_uploads && head.method == "POST") {
    const std::string id = fmt::format("upload+{}/=", next_upload_++);  // it needs escapes in a URL
    uploads[id] = {key, now_ms};
    return xml_response("InitiateMultipartUploadResult", xml_element("UploadId", id));
  }
  if (has_s3_parameter(head.query, "uploadId")) return serve_upload(key, request, now_ms);
  if (reads) return get(key, head);
  if (head.method == "PUT") return put(key, request.body, now_ms);
  if (head.method != "DELETE") return s3_error(501, "NotImplemented");
  remove(key);
  return {.status = 204};
}

http::Response S3Bucket::put(const std::string& key, std::string bytes, WallMs now_ms) {
  http::Response response = stored_response(bytes);
  objects[key] = {std::move(bytes), now_ms};
  if (on_change) on_change(key);
  return response;
}

void S3Bucket::remove(const std::string& key) {
  if (objects.erase(key) > 0 && on_change) on_change(key);
}

http::Response S3Bucket::get(const std::string& key, const http::RequestHead& head) const {
  const auto object = objects.find(key);
  if (object == objects.end()) return s3_error(404, "NoSuchKey");
  const std::string& bytes = object->second.bytes;
  const auto range = head.header("range");
  if (!range) return {200, "application/octet-stream", bytes};
  const int64_t size = std::ssize(bytes), first = leading_number(range->substr(range->find('=') + 1), -1);
  const int64_t last = std::min(size - 1, leading_number(range->substr(range->find('-') + 1), size));
  if (first < 0 || first > last) return s3_error(416, "InvalidRange");
  return {206,
          "application/octet-stream",
          bytes.substr(static_cast<size_t>(first), static_cast<size_t>(last - first + 1)),
          {{"Content-Range", fmt::format("bytes {}-{}/{}", first, last, size)}}};
}

// The continuation token is the first key of the next page.
http::Response S3Bucket::list_objects(std::string_view query) const {
  const std::string prefix = s3_parameter(query, "prefix"), delimiter = s3_parameter(query, "delimiter");
  const bool encodes = s3_parameter(query, "encoding-type") == "url";
  const auto shown = [encodes](const std::string& key) { return encodes ? http::form_encode(key) : key; };
  auto at = objects.lower_bound(std::max(
      {prefix, s3_parameter(query, "continuation-token"), s3_parameter(query, "start-after") + '\0'}));
  const auto is_below = [&](const std::string& start) {
    return at != objects.end() && at->first.starts_with(start);
  };
  std::string content = encodes ? xml_element("EncodingType", "url") : "";
  int64_t left = std::min(page_size, leading_number(s3_parameter(query, "max-keys"), page_size));
  for (; left > 0 && is_below(prefix); --left) {
    const size_t end = delimiter.empty() ? std::string::npos : at->first.find(delimiter, prefix.size());
    if (end == std::string::npos) {
      content += fmt::format("<Contents>{}<LastModified>{}</LastModified><Size>{}</Size></Contents>",
                             xml_element("Key", shown(at->first)), s3_time(at->second.modified_ms),
                             at->second.bytes.size());
      ++at;
      continue;
    }
    const std::string common = at->first.substr(0, end + delimiter.size());
    content += fmt::format("<CommonPrefixes>{}</CommonPrefixes>", xml_element("Prefix", shown(common)));
    while (is_below(common)) ++at;
  }
  content += xml_element("IsTruncated", is_below(prefix) ? "true" : "false");
  if (is_below(prefix)) content += xml_element("NextContinuationToken", at->first);
  return xml_response("ListBucketResult", content);
}

http::Response S3Bucket::list_uploads(std::string_view query) const {
  const std::string prefix = s3_parameter(query, "prefix");
  std::string content = xml_element("IsTruncated", "false");
  for (const auto& [id, upload] : uploads)
    if (upload.key.starts_with(prefix))
      content +=
          fmt::format("<Upload>{}{}{}</Upload>", xml_element("Key", upload.key), xml_element("UploadId", id),
                      xml_element("Initiated", s3_time(upload.initiated_ms)));
  return xml_response("ListMultipartUploadsResult", content);
}

http::Response S3Bucket::serve_upload(const std::string& key, const S3Request& request, WallMs now_ms) {
  const auto upload = uploads.find(s3_parameter(request.head.query, "uploadId"));
  if (upload == uploads.end() || upload->second.key != key) return s3_error(404, "NoSuchUpload");
  auto& parts = upload->second.parts;
  if (request.head.method == "PUT") {
    const int64_t number = leading_number(s3_parameter(request.head.query, "partNumber"), 0);
    if (number < 1 || number > 10'000) return s3_error(400, "InvalidArgument");
    parts[number] = request.body;
    return stored_response(request.body);
  }
  if (request.head.method == "DELETE") {
    uploads.erase(upload);
    return {.status = 204};
  }
  const auto numbers = xml_texts(request.body, "PartNumber"), tags = xml_texts(request.body, "ETag");
  if (numbers.empty() || numbers.size() != tags.size()) return s3_error(400, "MalformedXML");
  std::string bytes;
  for (size_t i = 0; i < numbers.size(); ++i) {
    const auto part = parts.find(leading_number(numbers[i], 0));
    if (part == parts.end() || !tags[i].contains(entity_tag(part->second)))
      return s3_error(400, "InvalidPart");
    if (i > 0 && part->first <= leading_number(numbers[i - 1], 0)) return s3_error(400, "InvalidPartOrder");
    if (i + 1 < numbers.size() && part->second.size() < min_part_bytes)
      return s3_error(400, "EntityTooSmall");
    bytes += part->second;
  }
  uploads.erase(upload);
  const http::Response stored = put(key, std::move(bytes), now_ms);
  return xml_response("CompleteMultipartUploadResult",
                      xml_element("Key", key) + xml_element("ETag", stored.headers[0].value));
}

}  // namespace moldau::sim
