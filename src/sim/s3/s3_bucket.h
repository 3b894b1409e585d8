// S3Bucket: the objects of one simulated bucket, and the part of Amazon S3's REST API that works on them, with path-style URLs.
// It checks Content-MD5 and the rules for parts, but no signature.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/time.h"
#include "http/http.h"

namespace moldau::sim {

struct S3Request {
  http::RequestHead head;
  std::string body;
};

http::Response s3_error(int status, std::string_view code);

class S3Bucket {
 public:
  static constexpr std::string_view kName = "bucket";

  struct Object {
    std::string bytes;
    WallMs modified_ms = 0;
  };
  struct Upload {
    std::string key;
    WallMs initiated_ms = 0;
    std::map<int64_t, std::string> parts = {};
  };

  http::Response serve(const S3Request& request, WallMs now_ms);

  std::map<std::string, Object> objects;
  std::map<std::string, Upload> uploads;  // unfinished multipart uploads, by id
  int64_t page_size = 1000;
  size_t min_part_bytes = 5 << 20;
  std::function<void(const std::string& key)> on_change;  // after an object was written or deleted

 private:
  http::Response put(const std::string& key, std::string bytes, WallMs now_ms);
  http::Response get(const std::string& key, const http::RequestHead& head) const;
  http::Response list_objects(std::string_view query) const;
  http::Response list_uploads(std::string_view query) const;
  http::Response serve_upload(const std::string& key, const S3Request& request, WallMs now_ms);
  void remove(const std::string& key);

  int64_t next_upload_ = 1;
};

}  // namespace moldau::sim
