#include "share/driver/batch_scan.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"
#include "record/control_record.h"

namespace moldau::delivery {
namespace {

std::string transactional_batch(int64_t offset, int64_t producer) {
  BatchBuilder batch({.base_offset = Offset(offset),
                      .producer_id = ProducerId(producer),
                      .producer_epoch = ProducerEpoch(0),
                      .base_sequence = 0,
                      .transactional = true});
  batch.add(1, std::nullopt, as_bytes("value"));
  return std::string(batch.build());
}

// '+' for each deliverable batch, '-' for the others. Producer 7 has aborted a transaction at offset 0.
std::string scanned(const std::string& bytes, int64_t records = 100) {
  ports::FetchOutcome read;
  read.aborted.push_back({ProducerId(7), Offset(0)});
  read.records.length = std::ssize(bytes);
  read.readable_end = Offset(10);
  read.copy = Buffer::copy_of(as_bytes(bytes));
  std::string text;
  for (const LogBatch& batch : scan_batches(read, {Offset(0), records}))
    text += batch.deliverable ? '+' : '-';
  return text;
}

TEST(BatchScan, FiltersAnAbortedTransactionUpToItsMarker) {
  const std::string marker = build_end_transaction({.base_offset = Offset(2),
                                                    .timestamp = 1,
                                                    .producer_id = ProducerId(7),
                                                    .producer_epoch = ProducerEpoch(0)},
                                                   {});
  const std::string log =
      transactional_batch(0, 7) + transactional_batch(1, 8) + marker + transactional_batch(3, 7);
  EXPECT_EQ(scanned(log), "-+-+");
  EXPECT_EQ(scanned(log, 1), "-+-");
}

TEST(BatchScan, EndsBeforeAPartialOrImplausibleBatch) {
  const std::string first = transactional_batch(1, 8), second = transactional_batch(2, 8);
  for (size_t size = 0; size < second.size(); ++size) EXPECT_EQ(scanned(first + second.substr(0, size)), "+");
  EXPECT_EQ(scanned(first + first), "+");
  EXPECT_EQ(scanned(first + transactional_batch(10, 8)), "+");
  EXPECT_EQ(scanned(first + std::string(100, '\0')), "+");
}

TEST(BatchScan, DamagedBaseOffsetIsNotAGap) {
  const std::string with_gap = transactional_batch(0, 8) + transactional_batch(5, 8);
  EXPECT_EQ(scanned(with_gap + transactional_batch(6, 8)), "+++");
  EXPECT_EQ(scanned(with_gap + transactional_batch(2, 8)), "+");
  EXPECT_EQ(scanned(with_gap), "+");
}

}  // namespace
}  // namespace moldau::delivery
