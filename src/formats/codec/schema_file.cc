#include "formats/codec/schema_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text_decoder.h"

namespace moldau::registry {

Result<std::string> decode_schema_file(std::string_view path, std::string_view bytes) {
  auto text = decode_text(bytes);
  if (!text) return invalid_request(fmt::format("{}: {}", path, text.error().message));
  if (!text->contains('\n')) std::ranges::replace(*text, '\r', '\n');  // only LF ends a comment of Protobuf
  return text;
}

}  // namespace moldau::registry
