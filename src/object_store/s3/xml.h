// The XML bodies of S3. A parser returns nothing for a body that is malformed, incomplete or of another kind.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace moldau::s3 {

// The text of the element at a path such as "Error/Code". Empty if there is none.
std::string xml_text(std::string_view body, const char* path);
bool has_xml_root(std::string_view body, const char* name);

struct Listing {
  struct Entry {
    std::string key;
    WallMs time_ms = 0;
    int64_t size = 0;
    std::string upload_id{};
  };
  std::vector<Entry> entries;
  std::vector<std::string> prefixes;
  std::string next_token;  // of objects; empty on the last page
};
std::optional<Listing> parse_objects(std::string_view body);  // ListObjectsV2
std::optional<Listing> parse_uploads(std::string_view body);  // ListMultipartUploads

std::string format_completion(const std::vector<std::string>& part_tags);  // CompleteMultipartUpload

}  // namespace moldau::s3
