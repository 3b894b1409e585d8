#include "backup/store/writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "base/simulation_hooks.h"

namespace moldau::backup {
namespace {

constexpr size_t kDataObjectBytes = 8 << 20;
constexpr size_t kUploadsAtOnce = 6;
constexpr std::string_view kOnceSuffix = ".once";

Result<std::vector<Bucket::Entry>> list_writers(Bucket& bucket) {
  TRY_ASSIGN(std::vector<Bucket::Entry> writers, bucket.list(kWritersFolder));
  std::erase_if(writers, [](const Bucket::Entry& entry) { return !number_of_key(entry.key); });
  return writers;
}

}  // namespace

size_t Writer::lifetime_of(int64_t retention_ms, bool is_compacted) {
  constexpr int64_t kDayMs = 86'400'000;
  constexpr std::array kLimits{2 * kDayMs, 16 * kDayMs, 128 * kDayMs};
  if (is_compacted) return kLimits.size() + 1;
  return retention_ms < 0
             ? kLimits.size()
             : static_cast<size_t>(std::ranges::lower_bound(kLimits, retention_ms) - kLimits.begin());
}

// ---- the beginning

Status Writer::claim(Claimant claimant) {
  claimant_ = std::move(claimant);
  const auto& [cluster_id, random, is_once] = claimant_;
  auto writers = list_writers(bucket_);
  if (!writers) {  // a directory can be listed only after its first put
    TRY(bucket_.put(writer_key(0, random), cluster_id)());
    writers = list_writers(bucket_);
  }
  TRY(writers);
  if (!writers->empty()) {
    TRY_ASSIGN(const std::string former, get_whole(bucket_, writers->back())());
    if (former != cluster_id)
      return fail(ErrorCode::kInconsistentClusterId,
                  fmt::format("{} has the backup of the cluster {}, but this one's id is {}. Choose another "
                              "directory or prefix",
                              bucket_.full_name(""), former.substr(0, 100), cluster_id));
    generation_ = number_of_key(writers->back().key).value_or(0);
  }
  // Chain ids begin with the generation, so it must also rise if the writers' objects were lost.
  TRY_ASSIGN(const ListedIndexes indexes, list_indexes(bucket_));
  if (!indexes.empty()) {
    const std::string& key = indexes.rbegin()->second.back().key;
    generation_ = std::max(generation_, number_of_key("/" + key.substr(key.find('-') + 1)).value_or(0));
  }
  std::string key = writer_key(++generation_, random).append(is_once ? kOnceSuffix : "");
  TRY(bucket_.put(key, cluster_id)());
  key_ = std::move(key);
  return {};
}

Status Writer::check_claim() {
  TRY_ASSIGN(const std::vector<Bucket::Entry> writers, list_writers(bucket_));
  if (writers.empty() || writers.back().key <= key_) return {};
  if (!claimant_.is_once && writers.back().key.ends_with(kOnceSuffix))
    return fail(ErrorCode::kConcurrentTransactions, "`moldau backup run --once` has written to the store");
  return fail(ErrorCode::kProducerFenced,
              fmt::format("another `moldau backup run` has begun to write to {}, so this one stops",
                          bucket_.full_name("")));
}

Result<Writer::Resumed> Writer::resume() {
  for (Bucket::Later& upload : std::exchange(uploads_, {})) (void)upload();
  changed_.clear();
  chunks_ = 0;
  objects_.clear();
  open_ = {};
  const Status claimed = check_claim();
  TRY(!claimed && claimed.error().code == ErrorCode::kConcurrentTransactions ? claim(claimant_) : claimed);
  TRY_ASSIGN(const std::vector<ListedPoint> points, list_points(bucket_));
  TRY_ASSIGN(const ListedIndexes indexes, list_indexes(bucket_));
  Resumed resumed;
  int64_t last_index = kNoIndex;
  Status read;
  if (!points.empty()) {
    next_point_ = points.back().number + 1;
    resumed.newest_point = points.back().time_ms;
    if (const auto point = read_point(bucket_, points.back().entry)) {
      last_index = point->message.last_index;
      for (const auto& topic : point->message.topics)
        for (size_t i = 0; i < topic.partitions.size(); ++i)
          (resumed.chains[{std::string(topic.name), i}] = chain_of(topic.partitions[i].chain)).skipped = 0;
    } else {
      read = std::unexpected(point.error());
    }
  }
  next_index_ = std::max(last_index, indexes.empty() ? kNoIndex : indexes.rbegin()->first) + 1;
  if (read) read = replay_indexes(indexes, last_index, resumed);
  if (read) return resumed;
  if (!is_damage(read.error())) return std::unexpected(read.error());
  return Resumed{{}, resumed.newest_point, read.error().message};
}

// A later chain of a partition has a higher id, and so comes later in an index.
Status Writer::replay_indexes(const ListedIndexes& indexes, int64_t after, Resumed& resumed) {
  std::vector<Bucket::Entry> entries;
  for (auto at = indexes.upper_bound(after); at != indexes.end(); ++at) {
    if (at->first != ++after) return std::unexpected(missing_object(bucket_, index_key(after, "*")));
    entries.push_back(at->second.back());
  }
  return for_each_object(bucket_, entries, [&](size_t i, const Result<std::string>& got) -> Status {
    TRY_ASSIGN(const Decoded<Index> index, index_of(bucket_, entries[i], got));
    for (const auto& partition : index->partitions)
      resumed.chains[{std::string(partition.topic), partition.partition_index}] = chain_of(partition.chain);
    return {};
  });
}

// ---- writing

std::string Writer::unique_name() {
  return fmt::format("{}-{:010}", std::string_view(key_).substr(kWritersFolder.size()), puts_++);
}

Status Writer::add(const PartitionName& name, Chain& chain, size_t lifetime, Offset from, Bytes batches) {
  // A chain keeps its lifetime within an index, so that its chunks are in the order of the objects.
  Changed& changed =
      changed_.try_emplace(chain.id, Changed{name, chain, lifetime, chain.last_index}).first->second;
  OpenObject& object = open_.at(changed.lifetime);
  const size_t limit = internal_limit("bytes of a backup's object", kDataObjectBytes);
  if (object.bytes.size() + batches.size() > limit) TRY(upload(object));
  if (object.bytes.empty()) {
    object.number = static_cast<int32_t>(objects_.size());
    objects_.push_back(data_folder(next_index_) + unique_name());
    object.bytes.reserve(limit);
  }
  const auto position = static_cast<int32_t>(object.bytes.size());
  object.bytes += as_text(batches);
  if (changed.chunks.empty() || changed.chunks.back().object != object.number ||
      changed.chunks.back().position + changed.chunks.back().size != position) {
    changed.chunks.push_back({.object = object.number, .position = position, .from = from.value});
    ++chunks_;
  }
  StoredChunk& chunk = changed.chunks.back();
  chunk.crc = chunk.size == 0 ? crc32c(batches) : crc32c_extend(chunk.crc, batches);
  chunk.size += static_cast<int32_t>(batches.size());
  chunk.to = chain.end.value;
  if (chain.first_index == kNoIndex) chain.first_index = next_index_;
  chain.last_index = next_index_;
  changed.chain = chain;
  return {};
}

Status Writer::upload(OpenObject& object) {
  if (object.bytes.empty()) return {};
  for (; uploads_.size() >= kUploadsAtOnce; uploads_.pop_front())
    TRY(std::exchange(uploads_.front(), [] { return Result<std::string>(); })());
  uploads_.push_back(
      bucket_.put(objects_.at(static_cast<size_t>(object.number)), std::exchange(object.bytes, {})));
  return {};
}

bool Writer::has_large_index() const {
  constexpr size_t kMostObjects = 128, kMostChunks = 200'000;
  return objects_.size() >= internal_limit("objects of a backup's index", kMostObjects) ||
         chunks_ >= kMostChunks;
}

Status Writer::commit() {
  if (changed_.empty()) return {};
  for (OpenObject& object : open_) TRY(upload(object));
  for (Bucket::Later& upload : std::exchange(uploads_, {})) TRY(upload());
  TRY(check_claim());
  Index index{.objects = {objects_.begin(), objects_.end()}};
  for (auto& [id, changed] : changed_) {
    auto& partition = index.partitions.emplace_back();
    partition = {changed.name.first, changed.name.second, changed.previous_index,
                 stored_chain<decltype(partition.chain)>(changed.chain), std::move(changed.chunks)};
  }
  TRY(bucket_.put(index_key(next_index_, unique_name()), encode_object(index))());
  ++next_index_;
  changed_.clear();
  chunks_ = 0;
  objects_.clear();
  return {};
}

Status Writer::put_point(Point& point) {
  TRY(commit());
  TRY(check_claim());
  point.last_index = next_index_ - 1;
  TRY(bucket_.put(point_key(next_point_++, point.time_ms, unique_name()), encode_object(point))());
  return {};
}

}  // namespace moldau::backup
