#include "share/letters/letter_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::share {
namespace {

class LetterWriter {
 public:
  LetterWriter(const ports::DeadLetters& letters, const LetterBatchOptions& options)
      : letters_(letters), options_(options) {}

  bool empty() const { return builder_.empty() && packed_.empty(); }
  void set_source_codec(Codec codec) { source_codec_ = codec; }
  bool finished() const { return full_ || count() == letters_.each.size(); }
  bool needs(Offset last) const { return next() <= last; }  // a record up to there

  void add_without_records(Offset last) {
    while (!finished() && next() <= last) add(nullptr);
  }
  Visit add_through(const RecordView& record) {
    add_without_records(Offset(record.offset.value - 1));
    if (!finished() && record.offset == next()) add(&record);
    return finished() ? Visit::kStop : Visit::kNext;
  }
  LetterBatch build() {
    if (!packed_.empty()) return {std::move(packed_), 1, 1};
    const int32_t letters = builder_.record_count();
    return {builder_.build(), letters, copies_};
  }

 private:
  size_t count() const { return static_cast<size_t>(builder_.record_count()); }
  Offset next() const { return letters_.each[count()].offset; }

  void add(const RecordView* record) {
    const std::string partition = std::to_string(letters_.source.partition.partition.value);
    const std::string offset = std::to_string(next().value);
    const std::string deliveries = std::to_string(letters_.each[count()].delivery_count);
    const std::string_view cause = letters_.each[count()].cause == ports::DeadLetterCause::kRejected
                                       ? "Offset rejected by client."
                                       : "Offset delivery count exceeded the threshold.";
    const auto headers = std::to_array<HeaderView>({
        {"__dlq.errors.topic", as_bytes(options_.source_topic)},
        {"__dlq.errors.partition", as_bytes(partition)},
        {"__dlq.errors.offset", as_bytes(offset)},
        {"__dlq.errors.group", as_bytes(letters_.source.group)},
        {"__dlq.errors.delivery.count", as_bytes(deliveries)},
        {"__dlq.errors.message", as_bytes(cause)},
    });
    const auto size_at = [&](int32_t index) {
      return record_size(index, 0, record ? record->key_size : -1, record ? record->value_size : -1, headers);
    };
    const bool is_too_large = kBatchHeaderSize + size_at(0) > options_.max_bytes;
    if (is_too_large && record &&
        source_codec_ != Codec::kNone) {  // it may fit alone, as it did into the queue
      full_ = true;
      if (!empty()) return;
      BatchBuilder packed({.codec = source_codec_});
      packed.add(options_.timestamp, record->key, record->value, headers);
      if (std::string bytes = packed.build(); bytes.size() <= options_.max_bytes) packed_ = std::move(bytes);
      if (!packed_.empty()) return;
    }
    if (is_too_large) record = nullptr;
    full_ = !empty() && builder_.size() + size_at(builder_.record_count()) >
                            std::min(options_.max_bytes, options_.target_bytes);
    if (full_) return;
    builder_.add(options_.timestamp, record ? record->key : std::nullopt,
                 record ? record->value : std::nullopt, headers);
    if (record) ++copies_;
  }

  const ports::DeadLetters& letters_;
  const LetterBatchOptions& options_;
  BatchBuilder builder_{BatchOptions{}};
  Codec source_codec_ = Codec::kNone;
  std::string packed_;  // a batch of one compressed letter
  int32_t copies_ = 0;
  bool full_ = false;
};

}  // namespace

Result<LetterBatch> build_letter_batch(const ports::DeadLetters& letters, Bytes source,
                                       const LetterBatchOptions& options) {
  ASSERT(!letters.each.empty(), "a batch has at least one dead letter");
  LetterWriter writer(letters, options);
  if (source.empty()) writer.add_without_records(letters.last());
  RecordReader reader(RecordLimits::stored());
  const auto copy = [&](const RecordView& record) { return writer.add_through(record); };
  for (BatchWalk walk(source); !writer.finished();) {
    const NextBatch batch = walk.next();
    if (!batch.whole()) break;
    writer.set_source_codec(batch.what == BatchFound::kBatch ? batch.header().codec() : Codec::kGzip);
    const bool is_marker = batch.what == BatchFound::kBatch && batch.header().is_control();
    // With a valid checksum no repair will make a malformed record readable, so its letter gets only headers.
    if (!is_marker && writer.needs(batch.last_offset())) (void)reader.for_each_stored(batch.bytes, copy);
    writer.add_without_records(batch.last_offset());
  }
  if (writer.empty())
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("the batch at offset {} is damaged", letters.first().value));
  return writer.build();
}

}  // namespace moldau::share
