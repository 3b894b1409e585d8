// The record batches of dead letters, with the headers that Apache Kafka 4.4 writes (KIP-1191).
#pragma once
#include <string>

#include "base/bytes.h"
#include "base/time.h"
#include "ports/dead_letters.h"

namespace moldau::share {

struct LetterBatchOptions {
  std::string source_topic;
  WallMs timestamp = 0;
  size_t max_bytes = 0;           // a letter that would exceed this by itself gets no key and value
  size_t target_bytes = 1 << 20;  // only a batch of one letter is larger
};

struct LetterBatch {
  std::string bytes;
  int32_t letters = 0;  // at least one, from the first on
  int32_t copies = 0;   // letters with their record's key and value
};

// Builds the next batch of `letters`. `source` is what a fetch at letters.first has returned; the letters end where it ends.
// An offset without a record gets only headers, and so does every offset if `source` is empty. Error: `source` is damaged.
Result<LetterBatch> build_letter_batch(const ports::DeadLetters& letters, Bytes source,
                                       const LetterBatchOptions& options);

}  // namespace moldau::share
