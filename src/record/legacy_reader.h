// LegacyReader: reads the records of one message of formats 0 or 1, with the offsets and timestamps that Kafka gives them.
// Use it through RecordReader::for_each_stored. One caller at a time.
//
// Like Kafka's reader it accepts inner messages of the other old format (KAFKA-4298), a wrong header checksum in the LZ4
// frames of format 0 (KIP-57), and ignores an incomplete last inner message. Inner checksums are not verified: the
// wrapper's checksum covers the same bytes.
//
// Memory: 64 KiB, the codec's window and the largest inner message. A wrapper of format 1 is decompressed twice, because
// its first offset follows from its last inner message.
#pragma once
#include <functional>
#include <string>

#include "record/decompressor.h"
#include "record/record.h"
#include "record/record_fault.h"

namespace moldau {

class LegacyReader {
 public:
  // The views live until the call returns. A record has no headers, and both of its deltas are 0.
  using Each = std::function<Visit(const RecordView&)>;

  // `message` is one whole message, as next_batch finds it.
  RecordsOutcome for_each(Bytes message, const Each& each);

 private:
  RecordsOutcome each_inner(Bytes wrapper, Bytes compressed, const Each& each);
  RecordsOutcome read_inner(const Each& each);
  bool buffer(size_t bytes);

  Decompressor decompressor_;
  std::string window_;  // decompressed bytes
  size_t begin_ = 0;    // of the unread ones
  bool damaged_ = false;
};

}  // namespace moldau
