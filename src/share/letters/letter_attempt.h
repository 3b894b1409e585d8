// LetterAttempt: one attempt to write some dead letters of a partition. For each batch it finds the destination, reads the source
// records if the group copies them, and produces. It holds one read and one batch at a time.
// Owner: a data lane. Destroying it abandons the attempt.
#pragma once
#include "io/lifetime.h"
#include "share/letters/letter_batch.h"
#include "share/letters/letter_producer.h"

namespace moldau::share {

struct LetterCounts {
  int64_t written = 0;
  int64_t omitted_copies = 0;
  int64_t failed_attempts = 0;
};

class LetterAttempt {
 public:
  struct Host {
    const LetterParts& parts;
    io::Lane& lane;
    LetterProducer producer{parts, lane};
    LetterCounts counts = {};
  };

  LetterAttempt(Host& host, ports::DeadLetters letters) : host_(host), letters_(std::move(letters)) {}

  // `done` runs in a task of its own, and may destroy the attempt.
  void start(ports::DeadLettersPort::Done done);

 private:
  void next_batch();
  void create_topic();
  void read_source();
  void on_read(ports::FetchOutcome outcome);
  void skip_deleted_records();
  void build(Offset last, ports::FetchOutcome source);
  void produce(const LetterBatch& batch);
  void fail_read(ErrorCode error);
  void finish(Status status);

  Host& host_;
  ports::DeadLetters letters_;  // those that are not written yet
  ports::DeadLettersPort::Done done_;
  LetterDestination destination_;
  LetterBatchOptions options_;
  bool requested_creation_ = false;
  bool omit_next_copy_ = false;  // the leader has refused the next letter with its key and value
  io::Lifetime lifetime_;
};

}  // namespace moldau::share
