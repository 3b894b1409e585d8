#include "server/format/format_storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "config/value.h"
#include "log/log_directory.h"
#include "log/state/checkpoint_files.h"
#include "metadata/features.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "raft/metadata/node_identity.h"
#include "server/options/scram_argument.h"
#include "server/storage.h"

namespace moldau::server {
namespace {

std::vector<std::string> all_directories(const NodeOptions& options) {
  std::vector<std::string> out{options.metadata_log_dir};
  for (const std::string& dir : options.log_dirs)
    if (std::ranges::find(out, dir) == out.end()) out.push_back(dir);
  return out;
}

Status check_first_voters(const NodeOptions& options, const FormatRequest& request) {
  const bool configured = request.first_voters == FirstVoters::kConfigured;
  if (!options.voters.empty() && !configured)
    return invalid_config(
        "You cannot specify --standalone, --initial-controllers or --no-initial-controllers with "
        "controller.quorum.voters set: it names the voters of a static quorum. Set "
        "controller.quorum.bootstrap.servers instead");
  if (options.voters.empty() && configured && options.is_controller)
    return invalid_config(
        "Because controller.quorum.voters is not set on this controller, you must specify one of the "
        "following: --standalone, --initial-controllers, or --no-initial-controllers.");
  if (request.first_voters == FirstVoters::kSelf && !options.is_controller)
    return invalid_config("You can only use --standalone on a controller.");
  const auto kraft = request.features.find(kKraftFeature);
  if (kraft == request.features.end()) return {};
  if (configured && kraft->second != kStaticKraftVersion)
    return invalid_config("Cannot set kraft.version to " + std::to_string(kraft->second) +
                          " unless controller.quorum.voters is empty and one of the flags --standalone, "
                          "--initial-controllers, or --no-initial-controllers is used");
  if (!configured && kraft->second == kStaticKraftVersion)
    return invalid_config(
        "Cannot set kraft.version to 0 if controller.quorum.voters is empty and one of the flags "
        "--standalone, --initial-controllers, or --no-initial-controllers is used. Leave --feature "
        "kraft.version out");
  return {};
}

struct Found {
  std::string
      cluster_id;  // that the node's directories belong to, or that they shall; empty: nobody knows it
  bool is_without_id = false;  // it was formatted without an id, and stays so
};

Result<Found> check_directories(io::FileSystem& files, const NodeOptions& options,
                                const FormatRequest& request) {
  std::string cluster_id = request.cluster_id;
  // Without an id a directory that has none is formatted nevertheless once the records of the new cluster are there.
  const bool has_records =
      files.exists(raft_directory(options.metadata_log_dir) + "/" + snapshot_name(kBootstrapSnapshot))
          .value_or(false);
  const bool without_id = request.cluster_id.empty() && (has_records || !options.is_controller);
  for (const std::string& directory : all_directories(options)) {
    if (const std::string lock = fmt::format("{}/{}", directory, kLockFile);
        files.exists(lock).value_or(false)) {
      if (const auto held = files.lock(lock); !held && held.error().kind == io::IoError::Kind::kBusy)
        return invalid_config(fmt::format("{} is in use: {}. Stop that node before you format it", directory,
                                          held.error().message));
    }
    TRY_ASSIGN(const auto properties, load_meta_properties(files, directory, configured_identity(options)));
    if (!properties) continue;
    if (properties->cluster_id.empty() && !without_id)
      continue;  // of a node that hasn't found its cluster yet
    if (!cluster_id.empty() && !properties->cluster_id.empty() && properties->cluster_id != cluster_id)
      return invalid_config(fmt::format(
          "{0} belongs to cluster {1}, not to {2}. Configure an empty directory, or format this node for its "
          "own cluster: moldau storage format --ignore-formatted --cluster-id {1} --config FILE",
          directory, properties->cluster_id, cluster_id));
    if (!request.ignore_formatted)
      return invalid_config(
          fmt::format("Log directory {} is already formatted. Use --ignore-formatted to ignore this "
                      "directory and format the others.",
                      directory));
    if (cluster_id.empty()) cluster_id = properties->cluster_id;
  }
  return Found{cluster_id, without_id};
}

// Who says the cluster's id to a node that doesn't know it: the metadata log, at a level that has a record for it.
Status check_level_without_id(const FormatRequest& request) {
  const auto level = request.features.find(kMetadataVersionFeature);
  const MetadataVersion* version =
      level == request.features.end() ? nullptr : find_metadata_version(level->second);
  if (!version || version->cluster_id) return {};
  return invalid_config("metadata.version " + std::string(version->name) +
                        " has no record for the cluster's id: give --cluster-id (moldau storage random-uuid "
                        "prints a new id). Or give --release-version moldau-1.0-IV0: the first controller "
                        "then generates the id, and Apache Kafka nodes cannot join");
}

Status add_scram_credentials(const FormatRequest& request, io::Random& random, RecordBuffer& bootstrap) {
  const auto level = request.features.find(kMetadataVersionFeature);
  if (!request.scram.empty() && level != request.features.end() &&
      find_metadata_version(level->second) < find_metadata_version("3.5-IV2"))
    return invalid_config("--add-scram needs metadata.version 3.5-IV2 or later");
  for (const std::string& argument : request.scram) TRY(add_scram_argument(argument, random, bootstrap));
  return {};
}

// What this node's own entry among the voters says.
VoterNode own_voter(const NodeOptions& options, Uuid directory) {
  VoterNode self{{options.node_id, directory}, {}, kStaticKraftVersion, kDynamicKraftVersion};
  for (const Listener& at : options.advertised_controllers)
    self.endpoints.push_back({at.name, at.address.host, at.address.port});
  return self;
}

Result<int64_t> number_in(std::string_view text, std::string_view what) {
  if (const auto number = config::parse_integer(text)) return *number;
  return invalid_config("Failed to parse " + std::string(what) + " in dynamic voter string.");
}

Result<VoterNode> parse_initial_controller(std::string_view text) {
  const size_t at = text.find('@');
  if (at == std::string_view::npos) return invalid_config("No @ found in dynamic voter string.");
  if (at == 0) return invalid_config("Invalid @ at beginning of dynamic voter string.");
  TRY_ASSIGN(const int64_t id, number_in(text.substr(0, at), "node id"));
  if (id < 0 || id > std::numeric_limits<int32_t>::max())
    return invalid_config("Invalid node id " + std::to_string(id) + " in dynamic voter string.");
  std::string_view rest = text.substr(at + 1);
  if (rest.empty()) return invalid_config("No hostname found after node id.");
  const size_t host_end = rest.starts_with('[') ? rest.find(']') : rest.find(':');
  if (host_end == std::string_view::npos)
    return invalid_config("No colon following hostname could be found.");
  const bool bracketed = rest.starts_with('[');
  const std::string host(bracketed ? rest.substr(1, host_end - 1) : rest.substr(0, host_end));
  rest = rest.substr(host_end + (bracketed ? 1 : 0));
  if (!rest.starts_with(':')) return invalid_config("Port section must start with a colon.");
  rest = rest.substr(1);
  const size_t colon = rest.find(':');
  if (colon == std::string_view::npos) return invalid_config("No colon following port could be found.");
  TRY_ASSIGN(const int64_t port, number_in(rest.substr(0, colon), "port"));
  if (port < 0 || port > 65535)
    return invalid_config("Invalid port " + std::to_string(port) + " in dynamic voter string.");
  const auto directory = Uuid::parse(std::string(rest.substr(colon + 1)));
  if (!directory || *directory == Uuid())
    return invalid_config("Failed to parse directory ID in dynamic voter string.");
  return VoterNode{{BrokerId(static_cast<int32_t>(id)), *directory},
                   {{{}, host, static_cast<uint16_t>(port)}},
                   kStaticKraftVersion,
                   kDynamicKraftVersion};
}

}  // namespace

Result<std::vector<VoterNode>> parse_initial_controllers(std::string_view text) {
  std::vector<VoterNode> out;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    std::string_view one = text.substr(0, comma);
    while (one.starts_with(' ')) one.remove_prefix(1);
    while (one.ends_with(' ')) one.remove_suffix(1);
    text.remove_prefix(std::min(comma + 1, text.size()));
    TRY_ASSIGN(VoterNode voter, parse_initial_controller(one));
    for (const VoterNode& other : out)
      if (other.key.id == voter.key.id)
        return invalid_config(fmt::format("Node id {} was specified more than once.", voter.key.id.value));
    out.push_back(std::move(voter));
  }
  if (out.empty()) return invalid_config("No voters given.");
  return out;
}

Result<std::string> choose_metadata_version(FormatRequest& request) {
  const std::string name(kMetadataVersionFeature);
  if (request.release.empty()) {
    const int16_t level = request.features.try_emplace(name, kLatestKafkaMetadataVersion).first->second;
    if (const MetadataVersion* version = find_metadata_version(level)) return std::string(version->name);
    return invalid_config("--feature metadata.version=" + std::to_string(level) + ": this release supports " +
                          known_metadata_versions());
  }
  if (request.features.contains(name))
    return invalid_config("give --release-version or --feature metadata.version, not both");
  const MetadataVersion* version = find_metadata_version(std::string_view(request.release));
  if (!version)
    return invalid_config("--release-version " + request.release + ": this release supports " +
                          known_metadata_version_names() + ", at which Apache Kafka nodes cannot join");
  request.features[name] = version->level;
  return std::string(version->name);
}

Result<std::vector<std::string>> format_storage(io::FileSystem& files, io::Random& random,
                                                const NodeOptions& options, const FormatRequest& request,
                                                WallMs now) {
  TRY(check_first_voters(options, request));
  if (request.cluster_id == "ID")  // as our sentences have it
    return fail(ErrorCode::kInvalidConfig,
                "replace ID with the cluster id. For a new cluster, moldau storage random-uuid prints one");
  TRY_ASSIGN(const auto found, check_directories(files, options, request));
  const std::string& cluster_id = found.cluster_id;
  if (cluster_id.empty()) TRY(check_level_without_id(request));
  IdentityOptions identity = configured_identity(options);
  identity.is_formatting = !found.is_without_id;
  if (!cluster_id.empty()) identity.cluster_id = cluster_id;
  TRY_ASSIGN(identity.bootstrap, bootstrap_records(request.features, cluster_id));
  TRY(add_scram_credentials(request, random, identity.bootstrap));
  if (request.first_voters != FirstVoters::kConfigured) identity.voters.kraft_version = kDynamicKraftVersion;
  if (request.first_voters == FirstVoters::kSelf) {
    identity.metadata_directory_id = random.uuid();
    identity.voters.voters = VoterSet({own_voter(options, *identity.metadata_directory_id)});
  } else if (request.first_voters == FirstVoters::kNamed) {
    std::vector<VoterNode> voters = request.named;
    for (VoterNode& voter : voters) {
      for (VoterEndpoint& at : voter.endpoints) at.listener = options.controller_listener_names.front();
      if (voter.key.id == options.node_id) identity.metadata_directory_id = voter.key.directory_id;
    }
    identity.voters.voters = VoterSet(std::move(voters));
  }
  TRY_ASSIGN(NodeIdentity known, establish_identity(files, random, identity, now));
  return std::move(known.formatted);
}

StorageInfo describe_storage(io::FileSystem& files, const NodeOptions& options) {
  StorageInfo info;
  std::optional<MetaProperties> first;
  std::string first_directory;
  for (const std::string& directory : all_directories(options)) {
    if (const auto there = files.exists(directory); !there || !*there) {
      info.problems.push_back(directory + " does not exist.");
      continue;
    }
    info.directories.push_back(directory);
    auto properties = load_meta_properties(files, directory, configured_identity(options));
    if (!properties)
      info.problems.push_back(properties.error().message);
    else if (!*properties)
      info.problems.push_back(directory + " is not formatted.");
    else if (!first || first->cluster_id.empty())
      first = std::move(*properties), first_directory = directory;
    else if (!(*properties)->cluster_id.empty() && first->cluster_id != (*properties)->cluster_id)
      info.problems.push_back(fmt::format(
          "{} belongs to cluster {}, {} to cluster {}: remove the wrong one from log.dirs, or empty it",
          directory, (*properties)->cluster_id, first_directory, first->cluster_id));
  }
  if (!first) return info;
  if (!first->cluster_id.empty())  // else the node looks for it when it starts
    info.properties.emplace_back("cluster.id", first->cluster_id);
  if (first->directory_id) info.properties.emplace_back("directory.id", first->directory_id->text());
  info.properties.emplace_back("node.id", std::to_string(*first->node_id));
  info.properties.emplace_back("version", std::to_string(first->version));
  return info;
}

}  // namespace moldau::server
