#include "backup/objects.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/crc32c.h"
#include "base/endian.h"
#include "base/time_text.h"
#include "metadata/topic_names.h"
#include "protocol/frame.h"
#include "record/compressor.h"
#include "record/decompressor.h"

namespace moldau::backup {
namespace {

constexpr std::string_view kObjectMagic = "moldau-backup\n";
constexpr std::string_view kKeyTimeFormat = "%E4Y%m%dT%H%M%E3SZ";
constexpr size_t kKeyNumberDigits = 12, kKeyTimeSize = 20;
constexpr size_t kMostDecodedBytes = size_t{512} << 20;
constexpr int64_t kHighestStoredNumber = int64_t{1} << 61;

std::unexpected<Error> damaged_object(std::string_view why) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("is damaged: {}", why));
}

template <class Message>
std::string encode_message(const Message& message) {
  protocol::Encoder body;
  protocol::encode_framed(message, 0, body);
  std::string object(kObjectMagic);
  Compressor compressor;
  compressor.open(Codec::kZstd, std::nullopt, object, body.view().size());
  compressor.write(body.view());
  compressor.finish();
  std::array<uint8_t, sizeof(uint32_t)> crc{};
  store_be(crc.data(), crc32c(as_bytes(object)));
  return object.append(as_text(crc));
}

template <class Message>
Result<Decoded<Message>> decode_message(Bytes object) {
  if (object.size() < kObjectMagic.size() + sizeof(uint32_t) || !as_text(object).starts_with(kObjectMagic))
    return damaged_object("it does not begin as the objects of a backup do");
  const Bytes covered = object.first(object.size() - sizeof(uint32_t));
  if (load_be<uint32_t>(object.data() + covered.size()) != crc32c(covered))
    return damaged_object("its checksum is wrong");
  auto body = Decompressor().whole(Codec::kZstd, covered.subspan(kObjectMagic.size()), kMostDecodedBytes);
  if (!body) return damaged_object(body.error().message);
  Decoded<Message> decoded{std::make_unique<const std::string>(*std::move(body)), {}};
  protocol::Decoder in(as_bytes(*decoded.bytes));
  const auto version = protocol::decode_framed(in, decoded.message);
  if (!version && version.error().code == ErrorCode::kUnsupportedVersion)
    return fail(ErrorCode::kUnsupportedVersion, "was written by a later release of Moldau");
  if (!version) return damaged_object(version.error().message);
  return decoded;
}

bool is_stored_range(int64_t from, int64_t to) {
  return 0 <= from && from <= to && to <= kHighestStoredNumber;
}

bool is_valid_chain(const auto& chain) {
  const auto fits = [](int64_t number) { return number >= -1 && number <= kHighestStoredNumber; };
  return is_stored_range(chain.start, chain.end) &&
         std::ranges::all_of(std::array{chain.first_index, chain.last_index, chain.bytes, chain.first_bytes,
                                        chain.synced_ms, chain.skipped},
                             fits);
}

bool is_valid_entry(const Index& index, const auto& partition) {
  return partition.partition_index >= 0 && is_valid_chain(partition.chain) &&
         std::ranges::all_of(partition.chunks, [&](const auto& chunk) {
           return chunk.object >= 0 && chunk.object < std::ssize(index.objects) && chunk.position >= 0 &&
                  chunk.size > 0 && is_stored_range(chunk.from, chunk.to);
         });
}

bool is_valid_topic(const auto& topic) {
  return is_legal_topic_name(topic.name) && !topic.partitions.empty() &&
         std::ranges::all_of(topic.partitions, [](const auto& partition) {
           return is_stored_range(partition.start, partition.end) && is_valid_chain(partition.chain);
         });
}

bool is_valid_group(const Point& point, const auto& group) {
  return std::ranges::all_of(group.positions, [&](const auto& position) {
    return position.topic >= 0 && position.topic < std::ssize(point.topics) &&
           position.partition_index >= 0 &&
           position.partition_index <
               std::ssize(point.topics[static_cast<size_t>(position.topic)].partitions);
  });
}

}  // namespace

std::string encode_object(const Index& index) {
  return encode_message(index);
}

std::string encode_object(const Point& point) {
  return encode_message(point);
}

Result<Decoded<Index>> decode_index(Bytes object) {
  TRY_ASSIGN(Decoded<Index> index, decode_message<Index>(object));
  if (!std::ranges::all_of(index->partitions,
                           [&](const auto& each) { return is_valid_entry(index.message, each); }) ||
      !std::ranges::all_of(index->objects, [](std::string_view key) { return key.starts_with("data/"); }))
    return damaged_object("an entry is out of range");
  return index;
}

Result<Decoded<Point>> decode_point(Bytes object) {
  TRY_ASSIGN(Decoded<Point> point, decode_message<Point>(object));
  if (!is_stored_range(0, point->time_ms) || point->last_index < -1 ||
      point->last_index > kHighestStoredNumber ||
      !std::ranges::all_of(point->topics, [](const auto& each) { return is_valid_topic(each); }) ||
      !std::ranges::all_of(point->groups,
                           [&](const auto& each) { return is_valid_group(point.message, each); }))
    return damaged_object("an entry is out of range");
  return point;
}

std::string writer_key(int64_t generation, uint64_t random) {
  return fmt::format("{}{:012}-{:08x}", kWritersFolder, generation, static_cast<uint32_t>(random));
}

std::string data_folder(int64_t index) {
  return fmt::format("data/{:012}/", index);
}

std::string index_key(int64_t number, std::string_view unique) {
  return fmt::format("{}{:012}-{}", kIndexFolder, number, unique);
}

std::string point_key(int64_t number, WallMs time_ms, std::string_view unique) {
  return fmt::format("{}{:012}-{}-{}", kPointsFolder, number, compact_time(time_ms), unique);
}

std::optional<int64_t> number_of_key(std::string_view key) {
  const std::string_view name = key.substr(key.find('/') + 1);
  if (name.size() <= kKeyNumberDigits || name[kKeyNumberDigits] != '-') return std::nullopt;
  const std::string_view digits = name.substr(0, kKeyNumberDigits);
  int64_t number = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
  return error == std::errc() && end == digits.end() && number >= 0 ? std::optional(number) : std::nullopt;
}

std::optional<WallMs> time_of_point_key(std::string_view key) {
  if (!key.starts_with(kPointsFolder) || !number_of_key(key)) return std::nullopt;
  const auto time =
      parse_time_as(kKeyTimeFormat, key.substr(kPointsFolder.size() + kKeyNumberDigits + 1, kKeyTimeSize));
  return time ? std::optional(absl::ToInt64Milliseconds(*time)) : std::nullopt;
}

std::string compact_time(WallMs time_ms) {
  return absl::FormatTime(std::string(kKeyTimeFormat), absl::FromUnixMillis(time_ms), absl::UTCTimeZone());
}

}  // namespace moldau::backup
