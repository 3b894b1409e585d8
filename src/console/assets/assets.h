// The files of the web console, which the build compresses and compiles into the program (tools/console_assets.py).
// They are read-only data without constructors, so a node that serves none of them reads none of them.
#pragma once

#include <string>
#include <string_view>

namespace moldau::console {

struct Asset {
  std::string_view path;          // of the URL, such as "/console/app.js"
  std::string_view content_type;  // the value of the Content-Type header
  std::string_view etag;  // the value of the ETag header, with its quotes; weak, so it fits both encodings
  std::string_view gzipped;
};

// Null if no asset has this path.
const Asset* find_asset(std::string_view path);

// The content, for a client that does not accept gzip.
std::string gunzip(const Asset& asset);

}  // namespace moldau::console
