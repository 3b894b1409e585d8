#include <gtest/gtest.h>

#include "base/escape.h"
#include "base/text_decoder.h"
#include "base/utf8.h"

namespace moldau {
namespace {

template <class Text>
std::string bytes_of_units(const Text& text, bool big_endian) {
  std::string out;
  for (const auto unit : text)
    for (size_t i = 0; i < sizeof unit; ++i)
      out += static_cast<char>(unit >> (8 * (big_endian ? sizeof unit - 1 - i : i)));
  return out;
}

TEST(EscapeControls, LeavesPrintableTextAlone) {
  for (const char* text : {"", "orders-1", "zürich € 😀", "C:\\data \\n"})
    EXPECT_EQ(escape_controls(text), text);
}

TEST(EscapeControls, EscapesControlsAndInvalidUtf8) {
  const std::pair<std::string, std::string> cases[] = {
      {"a\nb\r\tc", R"(a\nb\r\tc)"},       {std::string("\0\x1b[2J\x7f", 6), R"(\x00\x1b[2J\x7f)"},
      {"\xc2\x9b[2J", R"(\u009b[2J)"},     {"\x9b[2J", R"(\x9b[2J)"},
      {"\xef\xbb\xbfkey", R"(\ufeffkey)"}, {"\xe2\x80\xa8", R"(\u2028)"},
      {"\xc0\x8a", R"(\xc0\x8a)"},         {"\xed\xa0\x80", R"(\xed\xa0\x80)"},
      {"z\xe2\x82", R"(z\xe2\x82)"}};
  for (const auto& [text, escaped] : cases) {
    EXPECT_EQ(escape_controls(text), escaped);
    EXPECT_EQ(escape_controls(escaped), escaped);
  }
}

TEST(TextDecoder, EveryEncodingGivesTheSameTextInPiecesOfAnySize) {
  const std::string clean = "k=ü€😀\n";
  std::vector<std::string> files = {clean, std::string(kByteOrderMark) + clean};
  for (const bool big_endian : {false, true}) {
    files.push_back(bytes_of_units(std::u16string(u"\ufeffk=ü€😀\n"), big_endian));
    files.push_back(bytes_of_units(std::u16string(u"k=ü€😀\n"), big_endian));
    files.push_back(bytes_of_units(std::u32string(U"\ufeffk=ü€😀\n"), big_endian));
  }
  for (const std::string& file : files) {
    EXPECT_EQ(decode_text(file).value_or("error"), clean);
    for (size_t piece = 1; piece <= 5; ++piece) {
      TextDecoder decoder(true);
      std::string out;
      for (size_t at = 0; at < file.size(); at += piece)
        ASSERT_TRUE(decoder.add(file.substr(at, piece), out));
      ASSERT_TRUE(decoder.finish(out));
      EXPECT_EQ(out, clean) << escape_controls(file);
    }
  }
}

TEST(TextDecoder, BinaryInputWithoutAMarkPassesUnchanged) {
  for (const std::string& bytes : {std::string("a\0b\0", 4), std::string("\xff"), std::string("\0\0", 2)}) {
    TextDecoder decoder(false);
    std::string out;
    ASSERT_TRUE(decoder.add(bytes, out) && decoder.finish(out));
    EXPECT_EQ(out, bytes);
  }
}

TEST(DecodeText, FallsBackOnLatin1LineByLine) {
  EXPECT_EQ(decode_text("# gr\xfcn\r\nrack=zürich\r\xef\xbb\xbfx=\xe9").value_or(""),
            "# grün\r\nrack=zürich\rx=é");
  EXPECT_EQ(decode_text("").value_or("error"), "");
}

TEST(DecodeText, ErrorsNameTheEncoding) {
  for (const std::string& bytes : {std::string("\xff\xfek\0=", 5), std::string("\xff\xfe\x01\xdck\0", 6),
                                   std::string("a=1\nk\0=\0", 8)}) {
    const auto text = decode_text(bytes);
    ASSERT_FALSE(text);
    EXPECT_NE(text.error().message.find("UTF-16"), std::string::npos);
  }
}

}  // namespace
}  // namespace moldau
