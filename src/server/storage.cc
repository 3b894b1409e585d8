#include "server/storage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "config/tier/tier_options.h"
#include "io/ip_address.h"
#include "metadata/replay/image_replay.h"
#include "raft/driver/raft_directory.h"
#include "raft/metadata/stored_metadata.h"
#include "raft/repair/file_repair.h"
#include "security/authorizer/trusted_networks.h"
#include "server/applied_metadata.h"
#include "server/options/access_options.h"
#include "server/options/scram_argument.h"
#include "server/storage_tiered.h"

namespace moldau::server {
namespace {

Duration millis(const NodeOptions& options, std::string_view key) {
  return from_ms(options.integer(key));
}

RaftOptions raft_options(const NodeOptions& options, const NodeIdentity& identity) {
  RaftOptions raft;
  raft.node_id = options.node_id;
  if (!identity.cluster_id.empty()) raft.cluster_id = identity.cluster_id;
  raft.directory_id = identity.directory_ids.at(options.metadata_log_dir);
  std::vector<VoterNode> voters;
  for (const Voter& voter : options.voters) {
    const std::string& host = voter.address.host;
    voters.push_back({{voter.id, {}},
                      {{options.controller_listener_names.front(), host.empty() ? "localhost" : host,
                        voter.address.port}}});
  }
  raft.voters = VoterSet(std::move(voters));
  for (const io::Endpoint& at : options.bootstrap_controllers)
    raft.bootstrap.push_back({options.controller_listener_names.front(), at.host, at.port});
  raft.listener = options.controller_listener_names.front();
  raft.auto_join = options.is_controller && options.boolean("controller.quorum.auto.join.enable");
  raft.times.election_timeout = millis(options, "controller.quorum.election.timeout.ms");
  raft.times.fetch_timeout = millis(options, "controller.quorum.fetch.timeout.ms");
  raft.times.election_backoff_max = millis(options, "controller.quorum.election.backoff.max.ms");
  raft.times.retry_backoff = millis(options, "controller.quorum.retry.backoff.ms");
  raft.request_timeout = millis(options, "controller.quorum.request.timeout.ms");
  raft.fetch_bytes = static_cast<int32_t>(options.integer("controller.quorum.fetch.max.bytes"));
  raft.snapshot_fetch_bytes =
      static_cast<int32_t>(options.integer("controller.quorum.fetch.snapshot.max.bytes"));
  raft.metadata_log_dir = options.metadata_log_dir;
  raft.segment_bytes = static_cast<int32_t>(options.integer("metadata.log.segment.bytes"));
  raft.segment_ms = options.integer("metadata.log.segment.ms");
  raft.retention_bytes = options.integer("metadata.max.retention.bytes");
  raft.retention_ms = options.integer("metadata.max.retention.ms");
  return raft;
}

// Of two directories for one partition nobody can say which is the right one, and of one whose partition.metadata can't be
// read nobody can say whose it is: a person has to decide.
Status check_logs(const std::vector<std::unique_ptr<LogDirectory>>& directories) {
  // The metadata decides between current logs in different directories.
  using Key = std::tuple<const LogDirectory*, std::string, PartitionId>;
  std::map<Key, std::string> paths;
  for (const auto& directory : directories) {
    for (const FoundLog& log : directory->found()) {
      const LogDirectoryKind kind = log.parsed.kind;
      if (kind == LogDirectoryKind::kDelete || kind == LogDirectoryKind::kStray) continue;
      const std::string path = directory->path_of(log.name);
      if (!log.topic_id_problem.empty())
        return fail(ErrorCode::kKafkaStorageError,
                    log.topic_id_problem + ". This file identifies the topic of the log in " + path +
                        ". Restore the file, or move the directory away");
      const LogDirectory* scope = kind == LogDirectoryKind::kFuture ? nullptr : directory.get();
      const auto [other, first] = paths.emplace(Key{scope, log.parsed.topic, log.parsed.partition}, path);
      if (!first)
        return fail(ErrorCode::kKafkaStorageError,
                    "Duplicate log directories for " +
                        partition_directory_name(log.parsed.topic, log.parsed.partition) + ": " +
                        other->second + " and " + path +
                        ". Remove the outdated one, which is usually on the disk that failed");
    }
  }
  return {};
}

bool is_own_loopback(const NodeOptions& options, const io::Endpoint& at) {
  const auto own =
      std::ranges::find(options.listeners, options.controller_listener_names.front(), &Listener::name);
  if (own == options.listeners.end() || own->address.port != at.port) return false;
  const auto numeric = [](const std::string& host) { return host == "localhost" ? "127.0.0.1" : host; };
  const std::string host = numeric(at.host), bound = numeric(own->address.host);
  const auto bytes = io::address_bytes(host);
  const bool loopback = host == "::1" || (bytes && bytes->size() == 4 && bytes->front() == 127);
  return loopback && (bound == host || bound.empty() || bound == "0.0.0.0" || bound == "::");
}

using authorizer::is_loopback_host;

// Whether no key names a host for this controller listener, so that the machine's name stands in.
bool is_host_guessed(const NodeOptions& options, const std::string& listener) {
  if (std::ranges::find(options.voters, options.node_id, &Voter::id) != options.voters.end()) return false;
  const auto bound = std::ranges::find(options.listeners, listener, &Listener::name);
  if (bound == options.listeners.end()) return false;
  const std::string& host = bound->address.host;
  if (!host.empty() && host != "0.0.0.0" && host != "::") return false;
  if (!options.is_set("advertised.listeners")) return true;
  ProtocolMap map;  // every advertised listener is one of these
  for (const Listener& each : options.listeners) map.emplace(each.name, each.protocol);
  const auto given = parse_listeners("advertised.listeners", options.text("advertised.listeners"), map, true);
  return given && std::ranges::none_of(*given, [&](const Listener& l) {
           return l.name == listener && !l.address.host.empty();
         });
}

// Clears each loopback host that is only a guess, so that it never replaces the host in the voter set.
std::vector<VoterEndpoint> without_guessed_loopback(io::Logger& logger, const NodeOptions& options,
                                                    std::vector<VoterEndpoint> endpoints) {
  const bool has_remote_peers = std::ranges::any_of(
      options.bootstrap_controllers, [](const io::Endpoint& at) { return !is_loopback_host(at.host); });
  for (VoterEndpoint& at : endpoints) {
    if (!is_loopback_host(at.host) || !is_host_guessed(options, at.listener)) continue;
    if (has_remote_peers)
      logger.write(
          io::Level::kWarn, "raft",
          fmt::format("listener {0} has no advertised host, and this machine's name is {1}, which other "
                      "machines cannot reach. As a voter, this node keeps the host that it was added "
                      "with. Add {0}://HOST:{2} to advertised.listeners",
                      at.listener, at.host, at.port));
    at.host.clear();
  }
  return endpoints;
}

// Kafka's stock server.properties names only the node's own loopback listener as the place to find the quorum. No other
// node can lead there, so an unformatted node begins the quorum as `storage format --standalone` would.
Status prepare_standalone_quorum(io::Runtime& runtime, const NodeOptions& options,
                                 const std::vector<VoterEndpoint>& own_endpoints, IdentityOptions& identity) {
  if (!options.is_controller || !options.voters.empty() || !other_controllers(options).empty()) return {};
  if (options.boolean("controller.quorum.auto.join.enable")) return {};  // it expects a quorum to join
  io::FileSystem& files = runtime.files();
  identity.is_voter = true;
  TRY_ASSIGN(const auto properties,
             load_meta_properties(files, options.metadata_log_dir, configured_identity(options)));
  if (properties && !properties->cluster_id.empty()) return {};
  TRY_ASSIGN(const StoredMetadata stored, read_stored_metadata(files, options.metadata_log_dir));
  if (stored.has_records) return {};
  if (!identity.cluster_id) {
    identity.cluster_id = runtime.random().uuid().text();
    identity.bootstrap = unformatted_bootstrap_records();
  }
  identity.metadata_directory_id = runtime.random().uuid();
  identity.voters.kraft_version = kDynamicKraftVersion;
  identity.voters.voters = VoterSet({{{options.node_id, *identity.metadata_directory_id},
                                      own_endpoints,
                                      kStaticKraftVersion,
                                      kDynamicKraftVersion}});
  return {};
}

// The only voter would begin an empty cluster, and set all its partitions aside as strays.
Status check_only_copy(io::FileSystem& files, const NodeOptions& options, const Storage& storage) {
  const auto has_logs = [](const auto& directory) { return !directory->found().empty(); };
  if (!options.is_only_voter() || std::ranges::none_of(storage.directories, has_logs)) return {};
  TRY_ASSIGN(const bool lost, is_metadata_log_lost(files, options.metadata_log_dir));
  if (!lost) return {};
  TRY_ASSIGN(const StoredMetadata stored, read_stored_metadata(files, options.metadata_log_dir));
  if (stored.has_records) return {};
  return invalid_config(
      raft_directory(options.metadata_log_dir) +
      " is missing or empty, and no other voter has a copy. Restore it with moldau quorum "
      "recover or moldau metadata restore (docs/runbooks/lost-quorum.md). To start an empty "
      "cluster instead, move the partition directories out of log.dirs");
}

// The default of metadata.log.dir changes with the order of log.dirs. Voters without their logs would found an empty cluster.
Status check_metadata_place(io::FileSystem& files, const NodeOptions& options,
                            const std::set<std::string>& stalled) {
  for (const std::string& root : options.log_dirs) {
    if (root == options.metadata_log_dir || stalled.contains(root)) continue;
    if (const auto stored = read_stored_metadata(files, root); stored && stored->has_records)
      return invalid_config(fmt::format(
          "the metadata log is in {0}, but metadata.log.dir, by default the first of log.dirs, is {1}. Set "
          "metadata.log.dir={0}. If that log is an old copy, move {2} out of log.dirs instead",
          root, options.metadata_log_dir, raft_directory(root)));
  }
  return {};
}

// A voter contacts the addresses in its log, whatever the configuration says. So the copies of a quorum would join the original.
// A voter that moves within its cluster still has another voter, or an alias, in its configuration.
Status check_not_copied(const NodeOptions& options, const VoterSet& stored) {
  if (stored.size() < 2 || !stored.find(options.node_id)) return {};
  std::vector<io::Endpoint> configured = options.bootstrap_controllers;
  for (const Voter& voter : options.voters) configured.push_back(voter.address);
  const auto is_configured = [&](const io::Endpoint& at) {
    return std::ranges::find(configured, at) != configured.end();
  };
  const auto own = std::ranges::find_if(options.advertised_controllers, is_configured, &Listener::address);
  if (own == options.advertised_controllers.end()) return {};
  std::vector<std::string> addresses;
  for (const auto& [id, voter] : stored.nodes()) {
    for (const VoterEndpoint& endpoint : voter.endpoints) {
      const io::Endpoint at{endpoint.host, endpoint.port};
      if (is_configured(at)) return {};
      addresses.push_back(at.text());
    }
  }
  return invalid_config(fmt::format(
      "the metadata log in {} has its voters at {}, but this voter is now at {}, and its configuration names "
      "none of them. A copy of a cluster would join the original there: see "
      "docs/runbooks/restore.md#on-other-machines. Only if this is no copy, but the voter itself at a new "
      "address, keep the former addresses in controller.quorum.bootstrap.servers until all voters have moved",
      options.metadata_log_dir, fmt::join(addresses, ", "), own->address.text()));
}

// The levels that formatting chose. They count only for a node that is sure to begin the cluster.
Status check_bootstrap_levels(io::FileSystem& files, const NodeOptions& options) {
  if (!options.is_controller || !other_controllers(options).empty()) return {};
  const auto records = read_bootstrap_records(files, options.metadata_log_dir);
  if (!records) return {};  // open_storage reports it
  ImageReplay replay;
  for (size_t i = 0; i < records->size(); ++i)
    TRY(replay.replay((*records)[i], {Offset(static_cast<int64_t>(i)), LeaderEpoch(0)}));
  return check_supported(replay.image().features());
}

}  // namespace

std::vector<io::Endpoint> other_controllers(const NodeOptions& options) {
  std::vector<io::Endpoint> out;
  for (const Voter& voter : options.voters)
    if (voter.id != options.node_id) out.push_back(voter.address);
  for (const io::Endpoint& at : options.bootstrap_controllers)
    if (!is_own_loopback(options, at)) out.push_back(at);
  return out;
}

IdentityOptions configured_identity(const NodeOptions& options) {
  return {options.node_id, options.is_controller, options.log_dirs, options.metadata_log_dir};
}

Status check_storage(io::FileSystem& files, const NodeOptions& options, StoredMetadata* found,
                     const std::set<std::string>& stalled) {
  auto metadata =
      read_stored_metadata(files, options.metadata_log_dir, options.is_broker ? options.node_id : kNoBroker);
  if (metadata && found) *found = *metadata;
  if (metadata && !metadata->has_records) TRY(check_metadata_place(files, options, stalled));
  // First, because the node may still start after UNSUPPORTED_VERSION.
  if (!config::is_tiering_enabled(options.given))
    for (const std::string& root : options.log_dirs)
      if (!stalled.contains(root))
        TRY(check_no_tiered_logs(files, root, metadata ? metadata->tiered_topics : std::nullopt));
  const auto properties = load_meta_properties(files, options.metadata_log_dir, configured_identity(options));
  if (!properties || !*properties) return {};  // new, or damaged: open_storage decides
  TRY_ASSIGN(const StoredMetadata stored, std::move(metadata));
  if (!stored.has_records) return check_bootstrap_levels(files, options);
  const std::string& own = (*properties)->cluster_id;
  if (stored.cluster_id && !own.empty())
    TRY(check_cluster_id(*stored.cluster_id, own, options.metadata_log_dir));
  TRY(check_not_copied(options, stored.voters));
  return check_supported(stored.features);
}

Result<Storage> open_storage(io::Runtime& runtime, const NodeOptions& options,
                             std::vector<VoterEndpoint> own_endpoints, ports::PeersPort* peers,
                             const std::set<std::string>& stalled) {
  Storage storage;
  std::vector<std::string> roots, offline;
  for (const std::string& root : options.log_dirs) {
    auto directory =
        stalled.contains(root)
            ? fail(ErrorCode::kKafkaStorageError, "its disk does not respond")
            : LogDirectory::open(
                  runtime.files(), runtime.logger(),
                  {.root = root, .log_dirs = options.log_dirs, .some_are_stalled = !stalled.empty()});
    if (directory) {
      storage.directories.push_back(std::move(*directory));
      roots.push_back(root);
      continue;
    }
    Error& error = directory.error();
    const bool last = root == options.log_dirs.back() && roots.empty();
    if (last || root == options.metadata_log_dir || error.code != ErrorCode::kKafkaStorageError)
      return std::unexpected(std::move(error));
    runtime.logger().error("log", root + " is offline until the next start: " + error.message);
    if (!stalled.contains(root)) offline.push_back(root);
  }
  TRY(check_logs(storage.directories));
  const bool is_voter = options.is_controller && std::ranges::find(options.voters, options.node_id,
                                                                   &Voter::id) != options.voters.end();
  storage.identity_options = {.node_id = options.node_id,
                              .is_controller = options.is_controller,
                              .log_dirs = std::move(roots),
                              .metadata_log_dir = options.metadata_log_dir,
                              .cluster_id = options.cluster_id,
                              .is_voter = is_voter,
                              .has_other_voters = is_voter && options.voters.size() > 1};
  TRY(prepare_standalone_quorum(runtime, options, own_endpoints, storage.identity_options));
  TRY_ASSIGN(storage.identity, establish_identity(runtime.files(), runtime.random(), storage.identity_options,
                                                  runtime.clock().wall_ms()));
  TRY(check_only_copy(runtime.files(), options, storage));
  for (const auto& directory : storage.directories)
    if (auto removed = remove_replayed_journal(runtime.files(), directory->root(), offline); !removed)
      return std::unexpected(std::move(removed).error().to_error());
  if (std::ranges::find(options.log_dirs, options.metadata_log_dir) == options.log_dirs.end()) {
    auto lock = runtime.files().lock(options.metadata_log_dir + "/" + std::string(kLockFile));
    if (!lock)
      return fail(ErrorCode::kInvalidConfig,
                  "metadata.log.dir=" + options.metadata_log_dir +
                      " can't be locked: " + lock.error().message +
                      ". If another node uses it, stop that node, or give this one another directory",
                  shortage_of(lock.error()));
    storage.metadata_lock = std::move(*lock);
  }
  TRY_ASSIGN(storage.bootstrap, read_bootstrap_records(runtime.files(), options.metadata_log_dir,
                                                       !storage.identity.cluster_id.empty()));
  if (options.is_controller)
    TRY(add_scram_list(kInitialUsersKey, options.text(kInitialUsersKey), runtime.random(),
                       storage.bootstrap));
  RaftOptions raft = raft_options(options, storage.identity);
  raft.own_endpoints = without_guessed_loopback(runtime.logger(), options, std::move(own_endpoints));
  raft.peers = peers;
  TRY_ASSIGN(storage.metadata_damage, repair_metadata_files(runtime, raft));
  TRY_ASSIGN(storage.raft, RaftDriver::open(runtime, raft));
  TRY(check_applied_metadata(options, storage));
  storage.incarnation = runtime.random().uuid();
  if (options.is_broker && storage.directories.size() == options.log_dirs.size()) {
    storage.witness = CrashWitness(storage.directories, runtime.logger());
    storage.synced =
        take_over_synced_file(storage.directories, storage.witness, storage.incarnation, runtime.logger());
  }
  return storage;
}

}  // namespace moldau::server
