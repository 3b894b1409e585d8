#include "tiered/catalog/catalog_snapshot.h"

#include <array>

#include "base/crc32c.h"
#include "base/reader.h"
#include "base/writer.h"

namespace moldau::tiered {
namespace {

constexpr int16_t kCatalogSnapshotVersion = 0;

std::string catalog_snapshot_path(const std::string& directory) {
  return directory + "/" + std::string(kCatalogSnapshotFile);
}

// Inverting it keeps a block of zeros from being valid.
uint32_t snapshot_block_crc(Bytes content) {
  return ~crc32c(content);
}

void put_sized_text(Writer& out, std::string_view text) {
  out.uvarint(static_cast<uint32_t>(text.size()));
  out.text(text);
}

void put_snapshot_header(Writer& out, const CatalogSnapshotHeader& header) {
  const auto put_end = [&](const OffsetAndEpoch& end) {
    out.i64(end.offset.value);
    out.i32(end.epoch.value);
  };
  out.i16(kCatalogSnapshotVersion);
  put_sized_text(out, header.cluster_id);
  out.uuid(header.positions.topic_id);
  out.uvarint(static_cast<uint32_t>(header.positions.ends.size()));
  for (const OffsetAndEpoch& end : header.positions.ends) put_end(end);
  for (const auto& [id, topic] : header.topics) {
    out.uuid(id);
    put_sized_text(out, topic.name);
    put_end(topic.seen_at);
  }
}

void take_snapshot_header(Reader& in, CatalogSnapshotHeader& header) {
  const auto take_end = [&] { return OffsetAndEpoch{Offset(in.i64()), LeaderEpoch(in.i32())}; };
  if (in.i16() != kCatalogSnapshotVersion) in.set_failed();
  header.cluster_id = in.text(in.uvarint());
  header.positions.topic_id = in.uuid();
  for (uint32_t left = in.uvarint(); left > 0 && in.ok(); --left) header.positions.ends.push_back(take_end());
  while (in.remaining() > 0) {
    KnownTopic& topic = header.topics[in.uuid()];
    topic.name = in.text(in.uvarint());
    topic.seen_at = take_end();
  }
}

io::IoStatus write_snapshot_blocks(io::File& file, const CatalogSnapshotHeader& header,
                                   const NamedTables& tables) {
  constexpr size_t kBlockBytes = 64 << 10;
  io::IoStatus status;
  int64_t position = 0;
  Writer block;
  const auto end_block = [&] {
    Writer framed;
    framed.u32(static_cast<uint32_t>(block.size()));
    framed.u32(snapshot_block_crc(block.view()));
    framed.bytes(block.view());
    if (status) status = file.write_at(position, framed.view());
    position += static_cast<int64_t>(framed.size());
    block = {};
  };
  put_snapshot_header(block, header);
  end_block();
  tables.for_each([&](const TopicPartition& id, const NamedTable& named) {
    const NamedPartition partition{named.topic, id};
    named.table.for_each([&](const RemoteSegment& segment) {
      put_sized_text(block, encode_segment_record(partition, segment));
      if (block.size() >= kBlockBytes) end_block();
    });
  });
  if (block.size() > 0) end_block();
  end_block();
  return status ? file.sync() : status;
}

}  // namespace

io::IoStatus write_catalog_snapshot(io::FileSystem& files, const std::string& directory,
                                    const CatalogSnapshotHeader& header, const NamedTables& tables) {
  const std::string path = catalog_snapshot_path(directory), temporary = path + ".tmp";
  TRY_ASSIGN(const auto file, files.open(temporary, io::OpenMode::kTruncate));
  if (io::IoStatus written = write_snapshot_blocks(*file, header, tables); !written) {
    (void)files.remove(temporary);
    return written;
  }
  TRY(files.rename(temporary, path));
  return files.sync_dir(directory);
}

io::IoResult<CatalogSnapshot> read_catalog_snapshot(io::FileSystem& files, const std::string& directory) {
  TRY_ASSIGN(const auto file, files.open(catalog_snapshot_path(directory), io::OpenMode::kRead));
  TRY_ASSIGN(const int64_t size, file->size());
  const auto damaged = [&] {
    return std::unexpected(
        io::IoError{io::IoError::Kind::kFailed, file->path() + " is damaged or has an unknown version"});
  };
  CatalogSnapshot snapshot;
  std::vector<uint8_t> block;
  for (int64_t position = 0;;) {
    const bool is_header = position == 0;
    std::array<uint8_t, 8> frame{};
    TRY(file->read_at(position, frame));
    position += std::ssize(frame);
    const auto length = load_be<uint32_t>(frame.data());
    if (position + length > size) return damaged();
    block.resize(length);
    if (length > 0) TRY(file->read_at(position, block));
    position += length;
    if (snapshot_block_crc(block) != load_be<uint32_t>(frame.data() + 4)) return damaged();
    if (block.empty()) return snapshot;
    Reader in(block);
    if (is_header) take_snapshot_header(in, snapshot.header);
    while (in.remaining() > 0) {
      auto record = decode_segment_record(in.bytes(in.uvarint()));
      if (!record || record->kind != SegmentRecord::Kind::kSegment) return damaged();
      snapshot.state.put(record->partition, std::move(record->segment));
    }
    if (!in.ok()) return damaged();
  }
}

}  // namespace moldau::tiered
