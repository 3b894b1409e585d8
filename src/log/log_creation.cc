// LogDirectory: new logs. First each gets its directory, partition.metadata and an empty segment. Once these are durable, it is opened
// like any other log, which adds the indexes and the manifest.
#include <algorithm>
#include <utility>

#include "log/log_directory.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr size_t kSyncsOfACreation = 2;

std::string partition_metadata_in(const std::string& directory) {
  return directory + "/" + std::string(kPartitionMetadataFile);
}

// Whether the directory has only what a crash leaves of make_first_files(): no record, and no partition.metadata.
bool is_blank(io::FileSystem& files, const std::string& directory) {
  const std::string segment = offset_file_name(Offset(0), kLogSuffix), metadata(kPartitionMetadataFile);
  const auto entries = files.list(directory);
  return entries && std::ranges::all_of(*entries, [&](const io::DirectoryEntry& entry) {
           if (entry.name != segment) return entry.name == metadata + ".tmp";
           const auto content = files.read_whole(directory + "/" + entry.name, 4096);
           return content && content->empty();
         });
}

}  // namespace

Result<std::unique_ptr<Log>> LogDirectory::create(std::string_view topic, PartitionId partition,
                                                  Uuid topic_id, LogOpen how, LogDirectoryKind kind,
                                                  Uuid random_id) {
  return std::move(
      create({{std::string(topic), partition, topic_id, std::move(how), kind, random_id}}).front());
}

std::vector<Result<std::unique_ptr<Log>>> LogDirectory::create(std::vector<NewLog> logs) {
  std::vector<Result<std::unique_ptr<Log>>> created(logs.size());
  const auto give_up = [&](size_t index, const io::IoError& error) {
    (void)files_.remove_all(path_of(logs[index].name()));
    created[index] = not_created(logs[index], error);
  };
  io::SyncGroup syncs(files_, root_, logs.size() * kSyncsOfACreation);
  io::IoStatus durable = syncs.run(logs.size(), [&](size_t index) {
    if (Status cleared = clear_name(logs[index]); !cleared)
      created[index] = std::unexpected(std::move(cleared).error());
    else if (const io::IoStatus made = make_first_files(logs[index], syncs); !made)
      give_up(index, made.error());
  });
  // Kafka and earlier releases do not start with an empty partition.metadata, so it gets its name only once its content is durable.
  const auto name_metadata = [&](size_t index) {
    if (!created[index]) return;
    const io::IoStatus named = syncs.end_replace(partition_metadata_in(path_of(logs[index].name())));
    if (!named) give_up(index, named.error());
  };
  if (durable) durable = syncs.is_shared() ? syncs.run(logs.size(), name_metadata) : files_.sync_dir(root_);
  (void)syncs.run(logs.size(), [&](size_t index) {  // these calls add no sync
    if (!created[index]) return;
    if (durable)
      created[index] = open_new(std::move(logs[index]));
    else
      give_up(index, durable.error());
  });
  return created;
}

Status LogDirectory::clear_name(const NewLog& log) {
  TRY(remove_clean_marker(log.how));
  FoundLog other{.name = log.name()};
  const std::string path = path_of(other.name);
  const auto exists = files_.exists(path);
  if (!exists) return not_created(log, exists.error());
  if (!*exists) return {};
  if (!read_topic_id(other) || other.topic_id.value_or(log.topic_id) == log.topic_id)
    return fail(ErrorCode::kTopicAlreadyExists, path + " already exists");
  TRY_ASSIGN(const std::string stray, rename(other.name, LogDirectoryKind::kStray, log.topic_id));
  logger_.warn("log", path + " belongs to another topic of that name; renamed it to " + stray);
  return {};
}

io::IoStatus LogDirectory::make_first_files(const NewLog& log, io::SyncGroup& syncs) {
  const std::string directory = path_of(log.name());
  TRY(files_.create_directories(directory));
  TRY(files_.open(directory + "/" + offset_file_name(Offset(0), kLogSuffix), io::OpenMode::kCreate));
  return syncs.begin_replace(partition_metadata_in(directory),
                             as_bytes(format_partition_metadata(log.topic_id)));
}

Result<std::unique_ptr<Log>> LogDirectory::open_new(NewLog log) {
  LogOpen& how = log.how;
  how.directory = path_of(log.name());
  how.topic_id = log.topic_id;
  how.log_start = Offset(0);
  how.recovery_point = Offset(0);
  how.clean_shutdown = true;
  auto opened = Log::open(files_, logger_, how);
  if (!opened) (void)files_.remove_all(how.directory);
  return opened;
}

std::unexpected<Error> LogDirectory::not_created(const NewLog& log, const io::IoError& error) const {
  if (log.how.shortage) *log.how.shortage = shortage_of(error);
  return std::unexpected(error_of("create " + log.name(), error));
}

// A crash may leave hundreds of new directories without a topic id. None of them has taken a record, so they are created again.
void LogDirectory::remove_interrupted_creations() {
  const size_t removed = std::erase_if(found_, [&](const FoundLog& log) {
    const bool may_be_new =
        log.parsed.kind == LogDirectoryKind::kLog || log.parsed.kind == LogDirectoryKind::kFuture;
    return may_be_new && !log.topic_id && is_blank(files_, path_of(log.name)) &&
           files_.remove_all(path_of(log.name));
  });
  if (removed > 0)
    logger_.info(
        "log", root_ + ": removed " + std::to_string(removed) + " empty logs whose creation was interrupted");
}

}  // namespace moldau
