#include "api/data/requested_acks.h"

#include <gtest/gtest.h>

#include "ports/partitions.h"

namespace moldau::api {
namespace {

TEST(RequestedAcks, TheClientIdMayNameTheCopiesAnywhere) {
  const auto copies = [](std::string_view id) { return RequestedAcks(-1, id).copies(); };
  EXPECT_EQ(copies("app-quorum.required.acks=3-StreamThread-1-producer"), 3);
  EXPECT_EQ(copies("quorum.required.acks_2"), 2);
  EXPECT_EQ(copies("quorum.required.acks=all"), ports::kWholeIsr);
  EXPECT_EQ(copies("quorum.required.acks=99999999999999999999"), INT16_MAX);
  for (const char* id : {"", "quorum.required.acks", "quorum.required.acks=", "quorum.required.acks=1",
                         "quorum.required.acks=-3", "quorum.required.acks:3"})
    EXPECT_EQ(copies(id), 0) << id;
}

TEST(RequestedAcks, TheClientIdDoesNotChangeAcksZeroOrOne) {
  EXPECT_EQ(RequestedAcks(1, "quorum.required.acks=3").copies(), 0);
  EXPECT_EQ(RequestedAcks(0, "quorum.required.acks=3").acks(), 0);
  EXPECT_EQ(RequestedAcks(2, "quorum.required.acks=3").acks(), -1);
}

}  // namespace
}  // namespace moldau::api
