#include "sim/history/lost_records.h"

#include <gtest/gtest.h>

#include "sim/history/history_checker.h"

namespace moldau::sim {
namespace {

using Kind = HistoryEvent::Kind;

// The values 10 and 11 are acknowledged at the offsets 0 and 1.
ClientHistory two_acknowledged_records(int8_t acks = -1) {
  return {{.kind = Kind::kSend, .operation = 1, .acks = acks, .records = {{.value = 10}}},
          {.kind = Kind::kAcked, .operation = 1, .offset = 0},
          {.kind = Kind::kSend, .operation = 2, .acks = acks, .records = {{.value = 11}}},
          {.kind = Kind::kAcked, .operation = 2, .offset = 1}};
}

TEST(LostRecords, AMissingOrChangedRecordIsFound) {
  const ClientHistory history = two_acknowledged_records();
  EXPECT_EQ(first_lost_record(history, 0, 0, {{0, 10}, {1, 11}}), "");
  EXPECT_EQ(first_lost_record(history, 0, 0, {{0, 10}}),
            "value 11 was acknowledged at offset 1, which has no record");
  EXPECT_EQ(first_lost_record(history, 0, 0, {{0, 12}, {1, 11}}),
            "value 10 was acknowledged at offset 0, which has value 12");
}

TEST(LostRecords, DeletedRecordsAndThoseWithOneAcknowledgementMayBeMissing) {
  EXPECT_EQ(first_lost_record(two_acknowledged_records(), 0, 1, {{1, 11}}), "");
  EXPECT_EQ(first_lost_record(two_acknowledged_records(1), 0, 0, {}), "");
}

TEST(LostRecords, ALossExcusesOnlyTheOffsetsFromThereOn) {
  for (const int64_t read : {0, 1}) {
    ClientHistory history = two_acknowledged_records();
    history.push_back({.kind = Kind::kPoll, .client = 1, .operation = 3, .offset = 0});
    history.push_back({.kind = Kind::kPolled, .operation = 3, .end = read});
    if (read == 1) history.back().records = {{0, 10}};
    history.push_back({.kind = Kind::kEnd, .offset = read});
    EXPECT_FALSE(check_history(history).empty());
    forget_from(history, 0, 1);
    EXPECT_EQ(check_history(history).empty(), read == 1);
  }
}

}  // namespace
}  // namespace moldau::sim
