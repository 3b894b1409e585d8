#include "backup/store/chunk_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "base/crc32c.h"

namespace moldau::backup {
namespace {

class ChunkWalk {
 public:
  ChunkWalk(Bucket& bucket, WantedRanges wanted, const ChunkVisitor& visitor)
      : bucket_(bucket), wanted_(std::move(wanted)), visitor_(visitor) {
    std::erase_if(wanted_, [](const auto& entry) { return entry.second.from >= entry.second.to; });
  }

  Status run(const ListedIndexes& indexes) {
    int64_t first = INT64_MAX, last = kNoIndex;
    for (const auto& [chain, range] : wanted_) {
      first = std::min(first, range.first_index);
      last = std::max(last, range.last_index);
    }
    std::vector<Bucket::Entry> entries;
    for (auto at = indexes.lower_bound(first); at != indexes.end() && at->first <= last; ++at)
      entries.push_back(at->second.back());
    TRY(for_each_object(bucket_, entries,
                        [&](size_t i, const Result<std::string>& got) { return on_index(entries[i], got); }));
    while (!reads_.empty()) TRY(finish_read());
    for (const auto& [chain, range] : wanted_)
      if (range.from < range.to)
        TRY(visitor_.on_damage({why_unlisted(range.last_index), chain, range.from, range.to}));
    return {};
  }

 private:
  struct Read {
    std::string key;
    std::vector<Chunk> chunks;
    int64_t position = 0, size = 0;
    Bucket::Later bytes;
  };

  // An index that cannot be read counts only if a wanted chain has chunks in it.
  Status on_index(const Bucket::Entry& entry, const Result<std::string>& got) {
    const auto index = index_of(bucket_, entry, got);
    if (!index && !is_damage(index.error())) return std::unexpected(index.error());
    if (!index) {
      unreadable_[number_of_key(entry.key).value_or(kNoIndex)] = index.error().message;
      return {};
    }
    std::map<int32_t, std::vector<Chunk>> by_object;
    for (const auto& partition : index->message.partitions) TRY(add_chunks(partition, by_object));
    for (auto& [object, chunks] : by_object)
      TRY(visitor_.reads ? begin_read(std::string(index->message.objects[static_cast<size_t>(object)]),
                                      std::move(chunks))
                         : visitor_.on_chunks(chunks));
    return {};
  }

  Status add_chunks(const auto& partition, std::map<int32_t, std::vector<Chunk>>& by_object) {
    const auto found = wanted_.find(partition.chain.chain_id);
    if (found == wanted_.end()) return {};
    WantedRange& range = found->second;
    for (const auto& chunk : partition.chunks) {
      const Offset from(chunk.from), to(chunk.to);
      if (to <= range.from || range.from >= range.to) continue;
      if (from > range.from)
        TRY(visitor_.on_damage(
            {why_unlisted(partition.previous_index), found->first, range.from, std::min(from, range.to)}));
      if (from < range.to)
        by_object[chunk.object].push_back({found->first, from, to, chunk.position, chunk.size, chunk.crc});
      range.from = to;
    }
    return {};
  }

  std::string why_unlisted(int64_t index) const {
    const auto known = unreadable_.find(index);
    return known != unreadable_.end() ? known->second
                                      : missing_object(bucket_, index_key(index, "*")).message;
  }

  Status begin_read(std::string key, std::vector<Chunk> chunks) {
    constexpr int64_t kMostBytesAhead = 48 << 20;
    constexpr size_t kMostReadsAhead = 16;
    int64_t first = INT64_MAX, end = 0;
    for (const Chunk& chunk : chunks) {
      first = std::min<int64_t>(first, chunk.position);
      end = std::max(end, int64_t{chunk.position} + chunk.size);
    }
    Bucket::Later bytes = bucket_.get(key, first, end - first);
    reads_.push_back({std::move(key), std::move(chunks), first, end - first, std::move(bytes)});
    bytes_ahead_ += end - first;
    while (bytes_ahead_ > kMostBytesAhead || reads_.size() > kMostReadsAhead) TRY(finish_read());
    return {};
  }

  Status finish_read() {
    Read read = std::move(reads_.front());
    reads_.pop_front();
    bytes_ahead_ -= read.size;
    const Result<std::string> got = read.bytes();
    if (!got && !is_damage(got.error())) return std::unexpected(got.error());
    const Bytes bytes = got ? as_bytes(*got) : Bytes();
    std::vector<Chunk> intact;
    for (Chunk& chunk : read.chunks) {
      const auto position = static_cast<size_t>(chunk.position - read.position),
                 size = static_cast<size_t>(chunk.size);
      if (position + size <= bytes.size()) chunk.batches = bytes.subspan(position, size);
      if (!chunk.batches.empty() && crc32c(chunk.batches) == chunk.crc) {
        intact.push_back(chunk);
        continue;
      }
      const std::string cause =
          !got ? missing_object(bucket_, read.key).message
               : fmt::format("{} is damaged: {}", bucket_.full_name(read.key),
                             chunk.batches.empty() ? "it is too short" : "a checksum is wrong");
      TRY(visitor_.on_damage({cause, chunk.chain, chunk.from, chunk.to}));
    }
    return visitor_.on_chunks(intact);
  }

  Bucket& bucket_;
  WantedRanges wanted_;  // what is not found yet
  const ChunkVisitor& visitor_;
  std::map<int64_t, std::string> unreadable_;  // by index
  std::deque<Read> reads_;
  int64_t bytes_ahead_ = 0;
};

}  // namespace

Status visit_chunks(Bucket& bucket, const ListedIndexes& indexes, WantedRanges wanted,
                    const ChunkVisitor& visitor) {
  return ChunkWalk(bucket, std::move(wanted), visitor).run(indexes);
}

}  // namespace moldau::backup
