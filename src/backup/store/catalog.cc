#include "backup/store/catalog.h"

#include <algorithm>
#include <deque>

namespace moldau::backup {
namespace {

template <class Message>
Result<Decoded<Message>> decoded_object(const Bucket& bucket, const Bucket::Entry& entry,
                                        const Result<std::string>& got,
                                        Result<Decoded<Message>> (*decode)(Bytes)) {
  if (!got) return std::unexpected(is_damage(got.error()) ? missing_object(bucket, entry.key) : got.error());
  auto decoded = decode(as_bytes(*got));
  if (!decoded) decoded.error().message.insert(0, bucket.full_name(entry.key) + " ");
  return decoded;
}

}  // namespace

Result<std::vector<ListedPoint>> list_points(Bucket& bucket) {
  TRY_ASSIGN(std::vector<Bucket::Entry> entries, bucket.list(kPointsFolder));
  std::vector<ListedPoint> points;
  for (const Bucket::Entry& entry : entries)
    if (const auto time = time_of_point_key(entry.key))
      points.push_back({entry, number_of_key(entry.key).value_or(0), *time});
  return points;
}

Result<ListedIndexes> list_indexes(Bucket& bucket) {
  TRY_ASSIGN(std::vector<Bucket::Entry> entries, bucket.list(kIndexFolder));
  ListedIndexes indexes;
  for (Bucket::Entry& entry : entries)
    if (const auto number = number_of_key(entry.key)) indexes[*number].push_back(std::move(entry));
  return indexes;
}

Bucket::Later get_whole(Bucket& bucket, const Bucket::Entry& entry) {
  constexpr int64_t kMostBytes = 512 << 20;
  return bucket.get(entry.key, 0, std::clamp<int64_t>(entry.size, 1, kMostBytes));
}

Result<Decoded<Point>> point_of(const Bucket& bucket, const Bucket::Entry& entry,
                                const Result<std::string>& got) {
  return decoded_object(bucket, entry, got, decode_point);
}

Result<Decoded<Index>> index_of(const Bucket& bucket, const Bucket::Entry& entry,
                                const Result<std::string>& got) {
  return decoded_object(bucket, entry, got, decode_index);
}

Error missing_object(const Bucket& bucket, std::string_view key) {
  return {ErrorCode::kResourceNotFound, bucket.full_name(key) + " is missing"};
}

Status for_each_object(Bucket& bucket, std::span<const Bucket::Entry> entries,
                       const std::function<Status(size_t, const Result<std::string>&)>& visit) {
  constexpr size_t kAtOnce = 16;
  std::deque<Bucket::Later> running;
  for (size_t i = 0; i < entries.size(); ++i) {
    while (running.size() < kAtOnce && i + running.size() < entries.size())
      running.push_back(get_whole(bucket, entries[i + running.size()]));
    TRY(visit(i, running.front()()));
    running.pop_front();
  }
  return {};
}

}  // namespace moldau::backup
