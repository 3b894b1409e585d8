#include "protocol/request_limits.h"

#include <gtest/gtest.h>

#include "protocol/codec.h"
#include "protocol/messages/elect_leaders.h"

namespace moldau::protocol {
namespace {

template <class Request>
Status encode_and_decode(const Request& request) {
  Encoder out;
  encode(request, Request::kVersions.last, out);
  Decoder in(out.view());
  Request again;
  return decode(in, Request::kVersions.last, again);
}

TEST(RequestLimits, NestedArraysCountTogether) {
  ElectLeadersRequest request;
  request.topic_partitions->assign(2, {"t", std::vector<int32_t>(kMaxRequestEntries / 2 - 1)});
  EXPECT_TRUE(encode_and_decode(request));
  request.topic_partitions->back().partitions.push_back(0);
  const Status refused = encode_and_decode(request);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::kInvalidRequest);
  EXPECT_NE(refused.error().message.find("2000001 entries"), std::string::npos);
}

TEST(RequestLimits, ANameCountsOnceForEachEntryBelowIt) {
  const std::string name(16384, 'n');
  ElectLeadersRequest request;
  request.topic_partitions->push_back({name, std::vector<int32_t>(kMaxRepeatedStringBytes / name.size())});
  request.topic_partitions->push_back({"", std::vector<int32_t>(10'000)});  // not below the long name
  EXPECT_TRUE(encode_and_decode(request));
  request.topic_partitions->front().partitions.push_back(0);
  const Status refused = encode_and_decode(request);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("64 MiB"), std::string::npos);
}

TEST(RequestLimits, DecodingStopsAt256MiB) {
  std::string bytes(8 << 20, '\0');
  bytes.replace(0, 8, "\x00\x00\x01\x00\x00\x00\x00\x01", 8);
  Decoder in(as_bytes(bytes));
  EXPECT_EQ(in.array_length(false, false, 1, 1 << 20), 256);
  EXPECT_EQ(in.array_length(false, false, 1, 1), 0);
  EXPECT_STREQ(in.why(), "the input would take more than 256 MiB of memory");
}

}  // namespace
}  // namespace moldau::protocol
