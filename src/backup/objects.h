// The names and the formats of a backup's objects (docs/internals/backup.md). What is read is untrusted.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "base/time.h"
#include "protocol/codec.h"
#include "protocol/data/backup_index.h"
#include "protocol/data/backup_point.h"

namespace moldau::backup {

using Index = protocol::BackupIndex;
using Point = protocol::BackupPoint;

// A message with the bytes that it points to.
template <class Message>
struct Decoded {
  std::unique_ptr<const std::string> bytes;
  Message message;
  const Message* operator->() const { return &message; }
};

std::string encode_object(const Index& index);
std::string encode_object(const Point& point);
// CORRUPT_MESSAGE, or UNSUPPORTED_VERSION for the object of a later release. The message continues "OBJECT ".
Result<Decoded<Index>> decode_index(Bytes object);
Result<Decoded<Point>> decode_point(Bytes object);

// Keys are relative to the backup's prefix, and sort by their numbers. `unique` differs for each put, so nothing is overwritten.
inline constexpr std::string_view kWritersFolder = "writers/", kIndexFolder = "index/",
                                  kPointsFolder = "points/";
std::string writer_key(int64_t generation, uint64_t random);
std::string data_folder(int64_t index);
std::string index_key(int64_t number, std::string_view unique);
std::string point_key(int64_t number, WallMs time_ms, std::string_view unique);
// Of a key in one of the three folders; nullopt: it is not ours.
std::optional<int64_t> number_of_key(std::string_view key);
std::optional<WallMs> time_of_point_key(std::string_view key);
std::string compact_time(WallMs time_ms);  // 20270108T101502.123Z

}  // namespace moldau::backup
