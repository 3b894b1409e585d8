#include "share/letters/letter_attempt.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "ports/configs.h"

namespace moldau::share {
namespace {

// A fetch returns its first batch whole, so these only decide how many further batches a read covers.
constexpr int64_t kReadBytesPerLetter = 16 << 10, kMaxLetterReadBytes = 1 << 20;

// In the pool.
Result<LetterBatch> read_and_build_letters(const ports::DeadLetters& letters,
                                           const ports::FetchOutcome& source,
                                           const LetterBatchOptions& options) {
  const auto length = static_cast<size_t>(source.records.length);
  if (!source.records.file) return build_letter_batch(letters, Bytes(source.copy).first(length), options);
  std::vector<uint8_t> bytes(length);
  const auto count = source.records.file->read_at(source.records.position, bytes);
  if (!count || *count != length)
    return fail(ErrorCode::kKafkaStorageError,
                count ? "the source segment was truncated" : count.error().message);
  return build_letter_batch(letters, bytes, options);
}

}  // namespace

void LetterAttempt::start(ports::DeadLettersPort::Done done) {
  done_ = std::move(done);
  next_batch();
}

void LetterAttempt::next_batch() {
  if (letters_.each.empty()) return finish({});
  const ClusterImage& image = host_.parts.images.current(host_.lane);
  const TopicImage* source = image.topic(letters_.source.partition.topic_id);
  if (!source) return fail_read(ErrorCode::kUnknownTopicId);
  const auto found = find_letter_destination(
      image, ports::broker_values(host_.parts.given, image, host_.parts.self), letters_);
  if (!found) return finish(std::unexpected(found.error()));
  if (!*found) return create_topic();
  destination_ = **found;
  options_.source_topic = source->name;
  options_.timestamp = letters_.timestamp;
  options_.max_bytes = destination_.max_batch_bytes;
  if (!letters_.copy_record) return build(letters_.last(), {});
  if (std::exchange(omit_next_copy_, false)) return build(letters_.first(), {});
  read_source();
}

void LetterAttempt::create_topic() {
  if (std::exchange(requested_creation_, true))
    return finish(fail(ErrorCode::kLeaderNotAvailable, "it is being created"));
  host_.producer.create_topic(letters_.topic, lifetime_.guard([this](const Status& created) {
    created ? next_batch() : finish(created);
  }));
}

void LetterAttempt::read_source() {
  struct Read {
    ports::FetchCursor cursor;
    std::unique_ptr<ports::FetchSubscription> subscription;
  };
  const int64_t count = letters_.last().value - letters_.first().value + 1;
  const auto max_bytes =
      static_cast<int32_t>(std::min(count, kMaxLetterReadBytes / kReadBytesPerLetter) * kReadBytesPerLetter);
  const auto read = std::make_shared<Read>();
  read->cursor.part = {letters_.source.partition, letters_.first(), max_bytes};
  read->subscription = host_.parts.partitions.subscribe(host_.lane);
  read->subscription->put(read->cursor);
  read->subscription->fetch(
      {.max_bytes = max_bytes}, lifetime_.guard([this, read](std::vector<ports::Fetched> fetched) {
        on_read(fetched.empty() ? ports::FetchOutcome{} : std::move(fetched.front().outcome));
      }));
}

void LetterAttempt::on_read(ports::FetchOutcome outcome) {
  if (outcome.error == ErrorCode::kOffsetOutOfRange) return skip_deleted_records();
  if (outcome.error != ErrorCode::kNone) return fail_read(outcome.error);
  // A new leader's high watermark may still be below records that its predecessor delivered. A paused log is not settled.
  if (outcome.records.length == 0 &&
      (outcome.remote_wait || !outcome.settled || outcome.high_watermark <= letters_.last()))
    return fail_read(ErrorCode::kOffsetNotAvailable);
  build(letters_.last(), std::move(outcome));
}

void LetterAttempt::skip_deleted_records() {
  host_.parts.partitions.list_offsets(
      host_.lane, {{.partition = letters_.source.partition, .timestamp = ports::kEarliest}},
      lifetime_.guard([this](const std::vector<ports::OffsetAnswer>& results) {
        const ports::OffsetAnswer& start = results.front();
        if (start.error != ErrorCode::kNone) return fail_read(start.error);
        const bool some_remain = letters_.first() < start.offset && start.offset <= letters_.last();
        build(some_remain ? Offset(start.offset.value - 1) : letters_.last(), {});
      }));
}

void LetterAttempt::build(Offset last, ports::FetchOutcome source) {
  ports::DeadLetters range = letters_;
  std::erase_if(range.each, [last](const ports::DeadLetter& letter) { return letter.offset > last; });
  host_.parts.runtime.pool().call(
      host_.lane,
      [range = std::move(range), source = std::move(source), options = options_] {
        return read_and_build_letters(range, source, options);
      },
      lifetime_.guard([this](const Result<LetterBatch>& batch) {
        batch ? produce(*batch) : finish(std::unexpected(batch.error()));
      }));
}

void LetterAttempt::produce(const LetterBatch& batch) {
  auto on_produced = [this, letters = batch.letters, copies = batch.copies,
                      size = batch.bytes.size()](const Status& status) {
    if (status) {
      host_.counts.written += letters;
      if (letters_.copy_record) host_.counts.omitted_copies += letters - copies;
      letters_.each.erase(letters_.each.begin(), letters_.each.begin() + letters);
      return next_batch();
    }
    // The leader may have a lower limit than this broker, or its compression may enlarge the batch.
    const bool too_large = status.error().code == ErrorCode::kMessageTooLarge ||
                           status.error().code == ErrorCode::kRecordListTooLarge;
    if (!too_large || (letters == 1 && copies == 0)) return finish(status);
    if (letters > 1)
      options_.target_bytes = size / 2;
    else
      omit_next_copy_ = true;
    next_batch();
  };
  host_.producer.produce(letters_.topic, destination_, Buffer::copy_of(as_bytes(batch.bytes)),
                         lifetime_.guard(on_produced));
}

void LetterAttempt::fail_read(ErrorCode error) {
  finish(fail(error, fmt::format("reading source offset {} failed with {}", letters_.first().value,
                                 error_name(error))));
}

void LetterAttempt::finish(Status status) {
  if (!status) {
    ++host_.counts.failed_attempts;
    status.error().message = fmt::format("dead-letter topic {}: {}", letters_.topic, status.error().message);
  }
  host_.lane.post(lifetime_.guard(
      [done = std::move(done_), status = std::move(status)]() mutable { done(std::move(status)); }));
}

}  // namespace moldau::share
