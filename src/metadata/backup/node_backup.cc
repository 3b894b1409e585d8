#include "metadata/backup/node_backup.h"

#include "base/crc32c.h"
#include "base/reader.h"
#include "base/writer.h"
#include "metadata/replay/image_replay.h"
#include "metadata/replay/image_writer.h"
#include "metadata/topic_names.h"

namespace moldau {
namespace {

constexpr int16_t kBackupVersion = 1;

void put_sized(Writer& out, std::string_view text) {
  out.u32(static_cast<uint32_t>(text.size()));
  out.text(text);
}

std::string_view take_sized(Reader& in) {
  return in.text(in.u32());
}

void put_backup_image(Writer& out, const ClusterImage& image) {
  out.i64(image.offset().value);
  out.i32(image.epoch().value);
  out.i64(image.last_timestamp());
  if (!image.empty())
    write_image(image, [&](const RecordBuffer& records) {
      for (size_t i = 0; i < records.size(); ++i) put_sized(out, as_text(records[i]));
    });
}

// Its records fill the rest of the input.
Result<ClusterImage> take_backup_image(Reader& in) {
  const RecordPosition last{Offset(in.i64()), LeaderEpoch(in.i32()), in.i64()};
  ImageReplay replay;
  replay.begin_snapshot();
  while (in.remaining() > 0) TRY(replay.replay(as_bytes(take_sized(in)), last));
  TRY(check_supported(replay.image().features()));
  replay.end_snapshot(last);
  return replay.image();
}

}  // namespace

std::string encode_backup(const NodeBackup& backup) {
  Writer out;
  out.text(kBackupMagic);
  out.i16(kBackupVersion);
  out.i32(backup.node.value);
  put_sized(out, backup.cluster_id);
  put_sized(out, backup.damage);
  out.i32(backup.quorum_epoch.value);
  out.boolean(backup.dynamic_quorum);
  out.boolean(backup.stopped);
  out.u32(static_cast<uint32_t>(backup.voters.size()));
  for (const BrokerId id : backup.voters) out.i32(id.value);
  out.u32(static_cast<uint32_t>(backup.directories.size()));
  for (const Uuid& id : backup.directories) out.uuid(id);
  out.u32(static_cast<uint32_t>(backup.logs.size()));
  for (const ListedLog& log : backup.logs) {
    put_sized(out, log.topic);
    out.uuid(log.id.topic_id);
    out.i32(log.id.partition.value);
    out.uuid(log.directory);
    out.i64(log.end.offset.value);
    out.i32(log.end.epoch.value);
  }
  put_backup_image(out, backup.image);
  out.u32(crc32c(out.view()));
  return out.take();
}

Result<NodeBackup> decode_backup(Bytes bytes) {
  const auto refuse = [](std::string why) { return fail(ErrorCode::kCorruptMessage, std::move(why)); };
  if (!as_text(bytes).starts_with(kBackupMagic)) return refuse("is not a file of moldau metadata backup");
  const Bytes body = bytes.first(bytes.size() - sizeof(uint32_t));
  if (crc32c(body) != Reader(bytes.last(sizeof(uint32_t))).u32())
    return refuse("is damaged or incomplete: its checksum is wrong");
  Reader in(body);
  in.skip(kBackupMagic.size());
  if (in.i16() != kBackupVersion) return refuse("was written by a newer release");
  NodeBackup backup;
  backup.node = BrokerId(in.i32());
  backup.cluster_id = take_sized(in);
  backup.damage = take_sized(in);
  backup.quorum_epoch = LeaderEpoch(in.i32());
  backup.dynamic_quorum = in.boolean();
  backup.stopped = in.boolean();
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) backup.voters.emplace_back(in.i32());
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) backup.directories.push_back(in.uuid());
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    ListedLog log{std::string(take_sized(in)),
                  {in.uuid(), PartitionId(in.i32())},
                  in.uuid(),
                  {Offset(in.i64()), LeaderEpoch(in.i32())}};
    if (!is_legal_topic_name(log.topic) || log.id.partition.value < 0) in.set_failed();
    backup.logs.push_back(std::move(log));
  }
  auto image = take_backup_image(in);
  if (!in.ok() || backup.node.value < 0) return refuse("is malformed");
  if (!image) return refuse("cannot be read by this release: " + image.error().message);
  backup.image = *std::move(image);
  return backup;
}

}  // namespace moldau
