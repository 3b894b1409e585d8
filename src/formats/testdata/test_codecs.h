// For tests: a codec whose errors, also those of its schema, are returned as text.
#pragma once
#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include <string>

#include "formats/compile.h"

namespace moldau::registry {

class TestCodec {
 public:
  explicit TestCodec(const SchemaSource& source) : codec_(compile_schema(source)) {}

  std::string decode(const std::string& hex) const {
    if (!codec_) return codec_.error().message;
    const auto text = (*codec_)->decode(as_bytes(absl::HexStringToBytes(hex)));
    return text ? text->data + note_of(*text) : text.error().message;
  }

  // The payload in hex.
  std::string encode(const std::string& text) const {
    if (!codec_) return codec_.error().message;
    const auto payload = (*codec_)->encode(text);
    return payload ? absl::BytesToHexString(payload->data) + note_of(*payload) : payload.error().message;
  }

  void expect_pair(const std::string& text, const std::string& hex) const {
    EXPECT_EQ(encode(text), hex);
    EXPECT_EQ(decode(hex), text);
  }

 private:
  static std::string note_of(const Converted& converted) { return converted.note.empty() ? "" : " # " + converted.note; }

  Result<std::shared_ptr<const Codec>> codec_;
};

inline std::string repeated(std::string_view text, int count) {
  std::string out;
  for (; count > 0; --count) out += text;
  return out;
}

}  // namespace moldau::registry

#define EXPECT_HAS(text, part) EXPECT_PRED_FORMAT2(::testing::IsSubstring, part, text)
