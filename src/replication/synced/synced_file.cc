#include "replication/synced/synced_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "base/crc32c.h"
#include "log/node_state/node_state.h"

namespace moldau {
namespace {

constexpr size_t kMaxSyncedIncarnations = 16;

std::unexpected<io::IoError> synced_file_refusal(std::string why) {
  return std::unexpected(io::IoError{io::IoError::Kind::kFailed, std::move(why)});
}

// The checksum also covers the identity of each directory, which a copy does not have.
io::IoResult<std::string> synced_file_text(io::FileSystem& files, const std::vector<std::string>& roots,
                                           const SyncedFile& content) {
  std::string text = fmt::format("version 0\nepoch {}\n", content.epoch.value);
  for (const Uuid& id : content.incarnations) text += fmt::format("incarnation {}\n", id.text());
  for (const Uuid& id : content.topics) text += fmt::format("topic {}\n", id.text());
  uint32_t checksum = crc32c(as_bytes(text));
  for (const std::string& root : roots) {
    TRY_ASSIGN(const io::FileStatus identity, files.status(fmt::format("{}/{}", root, kMetaPropertiesFile)));
    checksum = crc32c_extend(checksum, as_bytes(fmt::format(" {}", identity.change_stamp)));
  }
  return fmt::format("{}checksum {}\n", text, checksum);
}

// Skips what it does not understand: the caller compares the text with that of the result.
SyncedFile parse_synced_file(const std::string& text) {
  SyncedFile content;
  std::istringstream words(text);
  for (std::string key, value; words >> key >> value;) {
    const std::optional<Uuid> id = Uuid::parse(value);
    if (key == "epoch") std::istringstream(value) >> content.epoch.value;
    if (key == "incarnation" && id) content.incarnations.push_back(*id);
    if (key == "topic" && id) content.topics.insert(*id);
  }
  return content;
}

io::IoResult<SyncedFile> load_trusted_synced_file(const CrashWitness::Directories& directories,
                                                  const std::vector<std::string>& roots,
                                                  const CrashWitness& witness) {
  TRY_ASSIGN(SyncedFile content, load_synced_file(directories.front()->files(), roots));
  if (std::ranges::any_of(directories, [](const auto& each) { return each->journal_damaged(); }))
    return synced_file_refusal("a journal is damaged");
  // The witness lets this process inherit a page cache, which may hold records that an older release has not synced.
  if (witness.follows_process_crash() && witness.claimed_epoch() != content.epoch)
    return synced_file_refusal("a log is incomplete, or the last process did not write this file");
  return content;
}

}  // namespace

io::IoStatus store_synced_file(io::FileSystem& files, const std::vector<std::string>& roots,
                               const SyncedFile& content) {
  const NodeState state(files, roots.front());
  if (content.topics.empty()) return state.set_synced_topics("");
  TRY_ASSIGN(const std::string text, synced_file_text(files, roots, content));
  return state.set_synced_topics(text);
}

io::IoResult<SyncedFile> load_synced_file(io::FileSystem& files, const std::vector<std::string>& roots) {
  TRY_ASSIGN(const std::string text, NodeState(files, roots.front()).read(NodeState::Section::kSyncedTopics));
  SyncedFile content = parse_synced_file(text);
  if (synced_file_text(files, roots, content).value_or("unknown") != text)
    return synced_file_refusal("it is damaged, or a log directory was copied, replaced, added or removed");
  return content;
}

SyncedClaim take_over_synced_file(const CrashWitness::Directories& directories, const CrashWitness& witness,
                                  const Uuid& incarnation, io::Logger& logger) {
  std::vector<std::string> roots;
  roots.reserve(directories.size());
  for (const auto& directory : directories) roots.push_back(directory->root());
  const auto loaded = load_trusted_synced_file(directories, roots, witness);
  if (!loaded && loaded.error().kind == io::IoError::Kind::kNotFound) return {};
  if (!loaded)
    logger.info("log", fmt::format("ignoring the synced topics in {}/{}: {}", roots.front(), kNodeStateFile,
                                   loaded.error().message));

  SyncedClaim claim{loaded.value_or(SyncedFile()), {}};
  std::vector<Uuid>& incarnations = claim.file.incarnations;
  if (incarnations.size() >= kMaxSyncedIncarnations) incarnations.erase(incarnations.begin() + 1);
  incarnations.push_back(incarnation);
  // After a failure, the old file becomes void when this process registers.
  if (const auto stored = store_synced_file(directories.front()->files(), roots, claim.file); !stored)
    logger.warn("log", stored.error().message);

  std::map<Uuid, std::vector<int32_t>> partitions;
  for (const auto& directory : directories) {
    for (const FoundLog& log : directory->found()) {
      const Uuid topic = log.topic_id.value_or(Uuid());
      // No log directory was replaced, so a future directory is alone only between the renames of a swap, when it is complete.
      const bool is_replica =
          log.parsed.kind == LogDirectoryKind::kLog || log.parsed.kind == LogDirectoryKind::kFuture;
      if (!is_replica || !claim.file.topics.contains(topic)) continue;
      partitions[topic].push_back(log.parsed.partition.value);
    }
  }
  for (auto& [topic, indexes] : partitions) claim.replicas.push_back({topic, std::move(indexes)});
  return claim;
}

}  // namespace moldau
