// Lists and reads the points and the indexes of a backup.
#pragma once
#include <map>

#include "backup/objects.h"
#include "backup/store/bucket.h"

namespace moldau::backup {

struct ListedPoint {
  Bucket::Entry entry;
  int64_t number = 0;
  WallMs time_ms = 0;
};
Result<std::vector<ListedPoint>> list_points(Bucket& bucket);  // the oldest first

// By number. The last entry of each counts; the others are from writers that were replaced.
using ListedIndexes = std::map<int64_t, std::vector<Bucket::Entry>>;
Result<ListedIndexes> list_indexes(Bucket& bucket);

Bucket::Later get_whole(Bucket& bucket, const Bucket::Entry& entry);
// `got` is the result of get_whole(). An error names the object.
Result<Decoded<Point>> point_of(const Bucket& bucket, const Bucket::Entry& entry,
                                const Result<std::string>& got);
Result<Decoded<Index>> index_of(const Bucket& bucket, const Bucket::Entry& entry,
                                const Result<std::string>& got);
inline Result<Decoded<Point>> read_point(Bucket& bucket, const Bucket::Entry& entry) {
  return point_of(bucket, entry, get_whole(bucket, entry)());
}

Error missing_object(const Bucket& bucket, std::string_view key);
// The object is missing or damaged, while the store works.
inline bool is_damage(const Error& error) {
  return error.code == ErrorCode::kResourceNotFound || error.code == ErrorCode::kCorruptMessage;
}

// Reads the objects in order, some at the same time.
Status for_each_object(Bucket& bucket, std::span<const Bucket::Entry> entries,
                       const std::function<Status(size_t, const Result<std::string>&)>& visit);

}  // namespace moldau::backup
