#include "raft/metadata/node_identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "log/log_directory.h"
#include "log/state/checkpoint_files.h"
#include "metadata/bootstrap_records.h"
#include "raft/driver/batch_contents.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "raft/metadata/stored_metadata.h"
#include "raft/metadata/suggested_command.h"

namespace moldau {
namespace {

constexpr std::string_view kFormerBootstrapFile = "bootstrap.checkpoint";

struct Directory {
  std::string path;
  std::optional<MetaProperties> properties;  // nullopt: new
};

std::unexpected<Error> identity_error(io::IoError error) {
  return std::unexpected(std::move(error).to_error());
}

std::string properties_path(const std::string& directory) {
  return directory + "/" + std::string(kMetaPropertiesFile);
}

// Of a damaged file: the last line that has it; empty: none.
std::string legible(std::string_view text, std::string_view key) {
  std::string value;
  for (size_t end = 0; !text.empty(); text.remove_prefix(std::min(end + 1, text.size()))) {
    end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = text.substr(0, end);
    if (line.starts_with(key) && line.substr(key.size()).starts_with('='))
      value = line.substr(key.size() + 1);
  }
  return value;
}

bool is_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
}

// As a cluster's id, which may be any text, can stand in a command.
bool is_name(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) || c == '-' || c == '_' || c == '.';
  });
}

// The metadata directory first: it decides what cluster this is.
std::vector<std::string> paths_of(const IdentityOptions& options) {
  std::vector<std::string> paths{options.metadata_log_dir};
  for (const std::string& path : options.log_dirs)
    if (std::ranges::find(paths, path) == paths.end()) paths.push_back(path);
  return paths;
}

// How to recreate the meta.properties of `directory`. The ids come from what is legible of its `text`, from the node's other
// directories and from the metadata log.
std::string recreation_advice(io::FileSystem& files, const std::string& directory, std::string_view text,
                              const IdentityOptions& node) {
  const auto is_cluster_id = [](const std::string& id) { return is_name(id) && id != "ID"; };
  const StoredMetadata stored = read_stored_metadata(files, node.metadata_log_dir).value_or(StoredMetadata());
  std::string cluster = stored.cluster_id.value_or("");
  for (const std::string& path : paths_of(node))
    if (!is_cluster_id(cluster) && path != directory)
      cluster = legible(files.read_whole(properties_path(path)).value_or(""), "cluster.id");
  if (!is_cluster_id(cluster)) cluster = legible(text, "cluster.id");
  const bool has_cluster = is_cluster_id(cluster);
  const bool is_waiting = !has_cluster && legible(text, "version") == "2";  // the leader's log will have it

  // The only voter of a dynamic quorum can lead only under its former directory id.
  auto directory_id = Uuid::parse(legible(text, "directory.id"));
  const VoterNode* voter = stored.voters.size() == 1 ? stored.voters.find(node.node_id) : nullptr;
  if ((!directory_id || directory_id->is_reserved()) && voter && directory == node.metadata_log_dir)
    directory_id = voter->key.directory_id;

  const std::string node_id = legible(text, "node.id");
  std::string lines = is_waiting ? "version=2" : "version=1\\ncluster.id=" + (has_cluster ? cluster : "ID");
  lines += "\\nnode.id=" + (is_number(node_id) ? node_id : std::to_string(node.node_id.value)) + "\\n";
  if (directory_id && !directory_id->is_reserved()) lines += "directory.id=" + directory_id->text() + "\\n";
  return fmt::format(
      "{}: printf '{}' > {}",
      is_waiting || has_cluster
          ? "Recreate it"
          : "Recreate it, with the cluster id in place of ID. In a cluster of one node, any id "
            "from moldau storage random-uuid works; otherwise use the id that moldau storage "
            "info shows on another node",
      lines, shell_word(properties_path(directory)));
}

// Formatting leaves none of these: the log, its snapshots, a vote.
bool is_of_a_running_quorum(const io::DirectoryEntry& entry) {
  const auto snapshot = parse_snapshot_name(entry.name);
  return entry.name.ends_with(".log") || entry.name == "quorum-state" ||
         (snapshot && *snapshot != kBootstrapSnapshot);
}

// A directory without meta.properties must be without data too: we don't adopt what we don't know.
Status check_new(io::FileSystem& files, const std::string& path, const IdentityOptions& node) {
  auto entries = files.list(path);
  if (!entries) return identity_error(std::move(entries).error());
  for (const io::DirectoryEntry& entry : *entries) {
    if (!entry.is_directory || !parse_partition_directory_name(entry.name)) continue;
    if (entry.name == "__cluster_metadata-0") {
      // What a formatting that was cut off has left: then there is no log yet.
      auto inside = files.list(path + "/" + entry.name);
      if (!inside) return identity_error(std::move(inside).error());
      if (std::ranges::none_of(*inside, &is_of_a_running_quorum)) continue;
    }
    return invalid_config(
        fmt::format("{} holds {} but no meta.properties. If this is not the node's data, configure an empty "
                    "directory. If it is, the file was lost. {}",
                    path, entry.name, recreation_advice(files, path, "", node)));
  }
  return {};
}

std::string parent_of(const std::string& path) {
  const size_t slash = path.find_last_of('/', path.find_last_not_of('/'));
  return slash == path.npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
}

// With its name durable, and those of the parents that had to be made: if one of several directories came and another didn't,
// the next start would miss it.
Status make_directory(io::FileSystem& files, const std::string& path) {
  auto exists = files.exists(path);
  if (!exists) return identity_error(std::move(exists).error());
  const std::string parent = parent_of(path);
  if (!*exists) {
    TRY(make_directory(files, parent));
    if (auto made = files.create_directories(path); !made) return identity_error(std::move(made).error());
  }
  auto synced = files.sync_dir(parent);
  if (!synced && !(*exists && synced.error().kind == io::IoError::Kind::kDenied))
    return identity_error(std::move(synced).error());
  return {};
}

Result<Directory> look_at(io::FileSystem& files, const std::string& path, const IdentityOptions& node) {
  TRY_ASSIGN(auto properties, load_meta_properties(files, path, node));
  if (!properties) {
    TRY(make_directory(files, path));
    TRY(check_new(files, path, node));
  }
  return Directory{path, std::move(properties)};
}

Status check_node_id(const Directory& directory, BrokerId node_id) {
  const int32_t stored = *directory.properties->node_id;
  if (stored == node_id.value) return {};
  return invalid_config("the stored node id " + std::to_string(stored) + " in " +
                        properties_path(directory.path) +
                        " differs from node.id=" + std::to_string(node_id.value) +
                        ". Set node.id to the stored id, or configure other directories");
}

// One cluster, and every directory itself only once.
Result<std::string> common_cluster_id(const std::vector<Directory>& directories,
                                      const IdentityOptions& options) {
  std::string cluster_id, where;
  std::set<Uuid> ids;
  for (const Directory& directory : directories) {
    if (!directory.properties) continue;
    TRY(check_node_id(directory, options.node_id));
    const MetaProperties& p = *directory.properties;
    if (!cluster_id.empty() && !p.cluster_id.empty() && p.cluster_id != cluster_id)
      return invalid_config(directory.path + " belongs to cluster " + p.cluster_id + ", " + where +
                            " to cluster " + cluster_id +
                            ": remove the wrong one from log.dirs, or empty it");
    if (!p.cluster_id.empty()) cluster_id = p.cluster_id, where = directory.path;
    if (p.directory_id && !ids.insert(*p.directory_id).second)
      return invalid_config("two directories have directory.id " + p.directory_id->text() +
                            ", one of them is " + directory.path +
                            ": one is a copy of the other. Remove one from log.dirs");
  }
  return cluster_id;
}

int32_t version_of(const std::string& cluster_id) {
  return cluster_id.empty() ? 2 : 1;
}

Status write_properties(io::FileSystem& files, const Directory& directory) {
  if (auto done = files.replace(properties_path(directory.path),
                                as_bytes(format_meta_properties(*directory.properties)));
      !done)
    return identity_error(std::move(done).error());
  return {};
}

// The records of a new cluster, before the directory's meta.properties: who finds that file finds the records too.
Status write_bootstrap_checkpoint(io::FileSystem& files, const std::string& metadata_log_dir,
                                  const RecordBuffer& records, const VoterHistory::InForce& voters,
                                  WallMs now) {
  TRY(prepare_raft_directory(files, metadata_log_dir));
  SnapshotWriter writer(files, raft_directory(metadata_log_dir), kBootstrapSnapshot, voters, now, now);
  std::vector<Bytes> batch;
  for (size_t i = 0; i < records.size(); ++i) batch.push_back(records[i]);
  TRY(writer.add(batch));
  return writer.finish();
}

// The data records of a checkpoint; none if it isn't there, or has none.
Result<RecordBuffer> read_checkpoint(io::FileSystem& files, const std::string& path) {
  RecordBuffer records;
  auto exists = files.exists(path);
  if (!exists) return identity_error(std::move(exists).error());
  if (!*exists) return records;
  TRY_ASSIGN(const std::unique_ptr<SnapshotReader> reader, SnapshotReader::open(files, path));
  BatchVisitor visitor;
  visitor.data = [&](const BatchHeader&, std::span<const Bytes> values) {
    for (Bytes value : values) records.add_framed(value);
    return Status();
  };
  visitor.control = [](const BatchHeader&, const RecordView&) { return Status(); };
  for (;;) {
    TRY_ASSIGN(const Buffer chunk, reader->next());
    if (chunk.empty()) return records;
    TRY(visit_batches(chunk, visitor));
  }
}

}  // namespace

Result<std::optional<MetaProperties>> load_meta_properties(io::FileSystem& files,
                                                           const std::string& directory,
                                                           const IdentityOptions& node) {
  const std::string file = properties_path(directory);
  const auto text = files.read_whole(file);
  if (!text && text.error().kind == io::IoError::Kind::kNotFound) return std::nullopt;
  if (!text) return identity_error(text.error());
  const auto properties = parse_meta_properties(*text);
  const std::string version = legible(*text, "version");
  const auto other_version = [&](std::string_view way_out) {
    return invalid_config(file + " has version " + (version.empty() ? "0" : version) +
                          ", but this release supports only 1 and 2: " + std::string(way_out));
  };
  const auto damaged = [&](std::string_view how) {
    return invalid_config(
        fmt::format("{} is damaged: {}. {}", file, how, recreation_advice(files, directory, *text, node)));
  };
  if (!properties && is_number(version) && version != "1" && version != "2")
    return other_version("start the release that wrote it");
  if (!properties) return damaged(properties.error().message);
  if (properties->version == 0 && properties->node_id)
    return other_version("migrate the cluster from ZooKeeper to KRaft first, with Apache Kafka 3.9");
  if (properties->version == 0) return damaged("version is missing");
  if (properties->version == 1 && properties->cluster_id.empty()) return damaged("cluster.id is missing");
  if (properties->directory_id && properties->directory_id->is_reserved())
    return damaged("directory.id=" + properties->directory_id->text() + " is reserved");
  return *properties;
}

Result<NodeIdentity> establish_identity(io::FileSystem& files, io::Random& random,
                                        const IdentityOptions& options, WallMs now) {
  std::vector<Directory> directories;
  for (const std::string& path : paths_of(options)) {
    TRY_ASSIGN(Directory directory, look_at(files, path, options));
    directories.push_back(std::move(directory));
  }
  NodeIdentity identity;
  TRY_ASSIGN(identity.cluster_id, common_cluster_id(directories, options));
  if (!identity.cluster_id.empty() && options.is_voter && !directories.front().properties)
    return invalid_config("the metadata log directory " + options.metadata_log_dir + " is empty, but " +
                          directories.back().path + " belongs to cluster " + identity.cluster_id +
                          ": its metadata is lost. Restore it. Or, if the other voters have the whole log, "
                          "format the directory again: "
                          "moldau storage format --ignore-formatted --cluster-id " +
                          identity.cluster_id + " --config FILE");
  const bool is_given = identity.cluster_id.empty() && options.cluster_id;  // it is formatted
  if (is_given) identity.cluster_id = *options.cluster_id;
  const bool is_formatting = is_given || options.is_formatting;

  for (Directory& directory : directories) {
    const bool is_metadata = directory.path == options.metadata_log_dir;
    const bool is_new = !directory.properties;
    const bool had_no_cluster = is_new || directory.properties->cluster_id.empty();
    const bool learns = !is_new && had_no_cluster && !identity.cluster_id.empty();
    const bool is_formatted = is_formatting && had_no_cluster;
    if (is_new) {
      directory.properties = MetaProperties{.node_id = options.node_id.value};
      identity.formatted.push_back(directory.path);
    }
    if (is_new || learns) {
      directory.properties->cluster_id = identity.cluster_id;
      directory.properties->version = version_of(identity.cluster_id);
    }
    // A static voter's new metadata directory beside an old data directory must still look like a lost log, or the
    // voter would vote with an empty one.
    const bool replaces_lost = is_new && !is_given && !identity.cluster_id.empty() &&
                               options.voters.kraft_version == kStaticKraftVersion;
    if (is_formatted && is_metadata && options.has_other_voters)
      TRY(mark_metadata_log_lost(files, options.metadata_log_dir));
    else if (is_formatted && options.is_controller && is_metadata && !replaces_lost)
      TRY(write_bootstrap_checkpoint(files, options.metadata_log_dir, options.bootstrap, options.voters,
                                     now));
    if (is_formatted && is_metadata && options.metadata_directory_id)
      directory.properties->directory_id = options.metadata_directory_id;
    const bool without_id = !directory.properties->directory_id;
    if (without_id) directory.properties->directory_id = random.uuid();
    if (is_new || learns || is_formatted || without_id) TRY(write_properties(files, directory));
    if (!is_new && is_formatted) identity.formatted.push_back(directory.path);
    identity.directory_ids[directory.path] = *directory.properties->directory_id;
  }
  return identity;
}

Status store_cluster_id(io::FileSystem& files, const IdentityOptions& options, const NodeIdentity& identity,
                        const std::string& cluster_id) {
  for (const std::string& path : paths_of(options)) {
    const auto known = identity.directory_ids.find(path);
    if (known == identity.directory_ids.end()) continue;
    TRY_ASSIGN(auto properties, load_meta_properties(files, path, options));
    if (!properties) return invalid_config(properties_path(path) + " has disappeared. Restart the node");
    Directory directory{path, std::move(properties)};
    TRY(check_node_id(directory, options.node_id));
    if (directory.properties->cluster_id == cluster_id && directory.properties->version == 1) continue;
    if (!directory.properties->cluster_id.empty() && directory.properties->cluster_id != cluster_id)
      return invalid_config(path + " belongs to cluster " + directory.properties->cluster_id +
                            ", but the metadata log belongs to cluster " + cluster_id);
    directory.properties->cluster_id = cluster_id;
    directory.properties->version = version_of(cluster_id);
    TRY(write_properties(files, directory));
  }
  return {};
}

Status check_cluster_id(const std::string& of_log, const std::string& of_properties,
                        const std::string& metadata_log_dir) {
  if (of_log == of_properties) return {};
  const std::string file = properties_path(metadata_log_dir);
  return fail(ErrorCode::kInconsistentClusterId,
              "the metadata log belongs to cluster " + of_log + ", but " + file + " has cluster id " +
                  of_properties +
                  ". Configure the controllers of the node's own cluster. Or, if only the file is wrong, "
                  "correct it: sed -i 's/^cluster.id=.*/cluster.id=" +
                  of_log + "/' " + shell_word(file));
}

Result<RecordBuffer> read_bootstrap_records(io::FileSystem& files, const std::string& metadata_log_dir,
                                            bool formatted) {
  TRY_ASSIGN(RecordBuffer records, read_checkpoint(files, raft_directory(metadata_log_dir) + "/" +
                                                              snapshot_name(kBootstrapSnapshot)));
  if (records.size() > 0) return records;  // Kafka's tools before 4.4 left at most a quorum's voters there
  if (!formatted) return unformatted_bootstrap_records();
  TRY_ASSIGN(records, read_checkpoint(files, metadata_log_dir + "/" + std::string(kFormerBootstrapFile)));
  return records.size() > 0 ? std::move(records) : default_bootstrap_records();
}

}  // namespace moldau
