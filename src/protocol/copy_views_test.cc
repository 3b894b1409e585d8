#include "protocol/copy_views.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/any_message.h"
#include "protocol/codec.h"
#include "protocol/testdata/golden_vectors.h"

namespace moldau::protocol {
namespace {

TEST(CopyViews, EveryMessageSurvivesTheLossOfItsFrame) {
  for (const GoldenMessage& golden : golden_messages(MOLDAU_TESTDATA)) {
    std::string frame = golden.bytes;
    AnyMessage message(*golden.info);
    Decoder in(as_bytes(frame));
    ASSERT_TRUE(decode(*golden.info, in, golden.version, message.get()));
    Encoder before, after;
    encode(*golden.info, message.get(), golden.version, before);
    const Buffer block = copy_views(*golden.info->root, message.get());
    std::ranges::fill(frame, '?');
    encode(*golden.info, message.get(), golden.version, after);
    EXPECT_TRUE(equal(before.view(), after.view()))
        << golden.message << " " << golden.version << " " << golden.name;
  }
}

}  // namespace
}  // namespace moldau::protocol
