#include "cli/line_reader.h"

#include <gtest/gtest.h>

#include <sstream>

namespace moldau::cli {
namespace {

TEST(LineReader, ReadsLargeInputWithEveryLineEnd) {
  const std::string value(99, 'x');
  constexpr int64_t kLines = 12'000;  // more than the MiB in which an LF is looked for
  for (const char* end : {"\n", "\r\n", "\r"}) {
    std::string text;
    for (int64_t i = 0; i < kLines; ++i) text += value + end;
    std::istringstream in(text);
    LineReader lines(in, false);
    for (std::string line; lines.next(line).value();) ASSERT_EQ(line, value) << lines.number();
    EXPECT_EQ(lines.number(), kLines);
  }
}

TEST(LineReader, AReadErrorIsNotTheEndOfTheInput) {
  std::istringstream in("a\n");
  in.setstate(std::ios::badbit);
  std::string line;
  EXPECT_FALSE(LineReader(in, false).next(line).has_value());
}

}  // namespace
}  // namespace moldau::cli
