#include "object_store/s3/xml.h"

#include <pugixml.hpp>
#include <sstream>

#include "object_store/s3/timestamp.h"

namespace moldau::s3 {
namespace {

// A null node if there is none.
pugi::xml_node load_element(pugi::xml_document& document, std::string_view body, const char* path) {
  if (!document.load_buffer(body.data(), body.size(), pugi::parse_default | pugi::parse_ws_pcdata_single,
                            pugi::encoding_utf8))
    return {};
  return document.first_element_by_path(path);
}

}  // namespace

std::string xml_text(std::string_view body, const char* path) {
  pugi::xml_document document;
  return load_element(document, body, path).child_value();
}

bool has_xml_root(std::string_view body, const char* name) {
  pugi::xml_document document;
  return !load_element(document, body, name).empty();
}

std::optional<Listing> parse_objects(std::string_view body) {
  pugi::xml_document document;
  const pugi::xml_node root = load_element(document, body, "ListBucketResult");
  Listing listing;
  if (std::string_view(root.child_value("IsTruncated")) != "false") {
    listing.next_token = root.child_value("NextContinuationToken");
    if (listing.next_token.empty()) return std::nullopt;
  }
  for (const pugi::xml_node object : root.children("Contents")) {
    const auto modified = parse_timestamp(object.child_value("LastModified"));
    Listing::Entry entry{object.child_value("Key"), modified.value_or(0),
                         object.child("Size").text().as_llong(-1)};
    if (!modified || entry.key.empty() || entry.size < 0) return std::nullopt;
    listing.entries.push_back(std::move(entry));
  }
  for (const pugi::xml_node common : root.children("CommonPrefixes"))
    for (const pugi::xml_node prefix : common.children("Prefix"))
      listing.prefixes.emplace_back(prefix.child_value());
  return listing;
}

std::optional<Listing> parse_uploads(std::string_view body) {
  pugi::xml_document document;
  const pugi::xml_node root = load_element(document, body, "ListMultipartUploadsResult");
  if (root.empty()) return std::nullopt;
  Listing listing;
  for (const pugi::xml_node upload : root.children("Upload")) {
    listing.entries.push_back({.key = upload.child_value("Key"),
                               .time_ms = parse_timestamp(upload.child_value("Initiated")).value_or(0),
                               .upload_id = upload.child_value("UploadId")});
    if (listing.entries.back().upload_id.empty()) return std::nullopt;
  }
  return listing;
}

std::string format_completion(const std::vector<std::string>& part_tags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  int number = 0;
  for (const std::string& tag : part_tags) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text() = ++number;
    part.append_child("ETag").text() = tag.c_str();
  }
  std::ostringstream text;
  root.print(text, "", pugi::format_raw);
  return text.str();
}

}  // namespace moldau::s3
