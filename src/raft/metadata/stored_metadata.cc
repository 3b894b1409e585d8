#include "raft/metadata/stored_metadata.h"

#include <algorithm>
#include <map>
#include <utility>

#include "log/state/segment_names.h"
#include "metadata/replay/image_replay.h"
#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "raft/driver/batch_contents.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"

namespace moldau {
namespace {

template <class... Records>
bool is_one_of(Bytes record) {
  protocol::Decoder in(record);
  const auto frame = protocol::decode_record_frame(in);
  return frame && ((frame->type == static_cast<int16_t>(Records::kType)) || ...);
}

// Nearly all records are of these types, and no other record depends on them.
bool is_about_topics(Bytes record) {
  using namespace protocol;
  return is_one_of<TopicRecord, RemoveTopicRecord, PartitionRecord, PartitionChangeRecord, ClearElrRecord,
                   ConfigRecord>(record);
}

class TieredTopics {
 public:
  void replay(Bytes record) {
    using namespace protocol;
    if (!is_one_of<TopicRecord, RemoveTopicRecord, ConfigRecord>(record)) return;
    const auto decoded = decode_metadata_record(record);
    if (!decoded) return;  // the node's own replay reports it
    if (const auto* topic = std::get_if<TopicRecord>(&decoded->record)) names_[topic->topic_id] = topic->name;
    if (const auto* removed = std::get_if<RemoveTopicRecord>(&decoded->record))
      if (const auto name = names_.extract(removed->topic_id)) tiered_.erase(name.mapped());
    const auto* config = std::get_if<ConfigRecord>(&decoded->record);
    if (!config || static_cast<ConfigType>(config->resource_type) != ConfigType::kTopic ||
        config->name != "remote.storage.enable")
      return;
    // The controller has validated the value: true or false, in any case, possibly between spaces.
    if (config->value && config->value->find_first_of("tT") != std::string_view::npos)
      tiered_.emplace(config->resource_name);
    else
      tiered_.erase(std::string(config->resource_name));
  }

  std::set<Uuid> ids() const {
    std::set<Uuid> ids;
    for (const auto& [id, name] : names_)
      if (tiered_.contains(name)) ids.insert(id);
    return ids;
  }

 private:
  std::map<Uuid, std::string> names_;
  std::set<std::string> tiered_;
};

class StoredMetadataReader {
 public:
  StoredMetadataReader(io::FileSystem& files, std::string directory, BrokerId replicas_of)
      : files_(files), directory_(std::move(directory)), replicas_of_(replicas_of) {}

  Result<StoredMetadata> read() {
    const auto entries = files_.list(directory_);
    if (!entries) return StoredMetadata{.has_records = entries.error().kind != io::IoError::Kind::kNotFound};
    std::vector<Offset> segments;
    for (const io::DirectoryEntry& entry : *entries) {
      if (const auto id = parse_snapshot_name(entry.name)) end_ = *id;  // sorted by name: the newest is last
      const auto base = offset_of_file_name(entry.name);
      if (base && entry.name == offset_file_name(*base, kLogSuffix)) segments.push_back(*base);
    }
    const bool whole = read_snapshot() && read_log(segments);
    TRY(replayed_);
    if (!whole) return StoredMetadata{.has_records = true, .replicas = std::move(replicas_)};
    const ClusterImage& image = replay_.in_transaction() ? replay_.before_transaction() : replay_.image();
    const bool has_records = end_.offset > Offset(0);
    return StoredMetadata{has_records,
                          image.features(),
                          image.cluster_id(),
                          voters_,
                          has_records ? std::optional(tiered_.ids()) : std::nullopt,
                          node_configs_,
                          std::move(replicas_),
                          std::make_shared<const ClusterImage>(image)};
  }

 private:
  bool read_snapshot() {
    if (end_ == kBootstrapSnapshot) return true;
    const RecordPosition last{end_.offset - int64_t{1}, end_.epoch};
    BatchVisitor visitor;
    visitor.control = [&](const BatchHeader&, const RecordView& record) {
      note_voters(record);
      return Status();
    };
    visitor.data = [&](const BatchHeader&, std::span<const Bytes> records) -> Status {
      for (const Bytes record : records) TRY(replay(record, last));
      return Status();
    };
    replay_.begin_snapshot();
    if (!visit_file(snapshot_name(end_), visitor)) return false;
    replay_.end_snapshot(last);
    return true;
  }

  // A torn tail is normal in the last segment. Recovery truncates the log there, so the replay ends there too.
  bool read_log(const std::vector<Offset>& segments) {
    BatchVisitor visitor;
    visitor.control = [&](const BatchHeader& batch, const RecordView& record) {
      note_voters(record);
      return on_batch(batch, {});
    };
    visitor.data = [&](const BatchHeader& batch, std::span<const Bytes> records) {
      return on_batch(batch, records);
    };
    for (size_t i = 0; i < segments.size(); ++i) {
      const bool last = i + 1 == segments.size();
      if (!last && segments[i + 1] <= end_.offset) continue;
      if (segments[i] > end_.offset) return false;
      if (!visit_file(offset_file_name(segments[i], kLogSuffix), visitor))
        return last && end_.offset > segments[i];
    }
    return true;
  }

  Status on_batch(const BatchHeader& batch, std::span<const Bytes> records) {
    if (batch.base_offset() != end_.offset || batch.leader_epoch() < end_.epoch) return {};
    Offset offset = batch.base_offset();
    end_ = {batch.next_offset(), batch.leader_epoch()};
    for (const Bytes record : records) {
      TRY(replay(record, {offset, end_.epoch}));
      ++offset;
    }
    return {};
  }

  void note_voters(const RecordView& record) {
    if (auto voters = parse_voters(record); voters && *voters) voters_ = std::move(**voters);
  }

  void note_node_config(Bytes record) {
    if (!is_one_of<protocol::ConfigRecord>(record)) return;
    const auto decoded = protocol::decode_metadata_record(record);
    const auto* config = decoded ? std::get_if<protocol::ConfigRecord>(&decoded->record) : nullptr;
    if (!config || static_cast<ConfigType>(config->resource_type) != ConfigType::kBroker) return;
    auto& values = node_configs_[std::string(config->resource_name)];
    if (config->value)
      values[std::string(config->name)] = *config->value;
    else
      values.erase(std::string(config->name));
  }

  void note_replica(Bytes record, const RecordPosition& at) {
    using namespace protocol;
    if (replicas_of_ == kNoBroker || !is_one_of<PartitionRecord, PartitionChangeRecord>(record)) return;
    const auto decoded = decode_metadata_record(record);
    if (!decoded) return;
    const auto note = [&](const auto& partition, const auto& replicas) {
      if (std::ranges::find(replicas, replicas_of_.value) != replicas.end())
        replicas_[{partition.topic_id, PartitionId(partition.partition_id)}] = {at.offset, at.epoch};
    };
    if (const auto* created = std::get_if<PartitionRecord>(&decoded->record))
      note(*created, created->replicas);
    if (const auto* changed = std::get_if<PartitionChangeRecord>(&decoded->record);
        changed && changed->replicas)
      note(*changed, *changed->replicas);
  }

  Status replay(Bytes record, const RecordPosition& at) {
    note_replica(record, at);
    note_node_config(record);
    tiered_.replay(record);
    if (!is_about_topics(record)) replayed_ = replay_.replay(record, at);
    return replayed_;
  }

  Status visit_file(const std::string& name, const BatchVisitor& visitor) {
    TRY_ASSIGN(const auto reader, SnapshotReader::open(files_, directory_ + "/" + name));
    for (;;) {
      TRY_ASSIGN(const Buffer chunk, reader->next());
      if (chunk.empty()) return {};
      TRY(visit_batches(chunk, visitor));
    }
  }

  io::FileSystem& files_;
  const std::string directory_;
  const BrokerId replicas_of_;
  StoredMetadata::Replicas replicas_;
  ImageReplay replay_;
  OffsetAndEpoch end_ = kBootstrapSnapshot;  // of what is replayed
  Status replayed_;
  VoterSet voters_;
  TieredTopics tiered_;
  StoredMetadata::NodeConfigs node_configs_;
};

bool has_supported_levels(const protocol::ApiVersionsResponse& response) {
  FeatureLevels levels;
  for (const auto& feature : response.finalized_features)
    levels.set(std::string(feature.name), feature.max_version_level);
  return levels.find(kMetadataVersionFeature) != nullptr && check_supported(levels).has_value();
}

}  // namespace

Result<StoredMetadata> read_stored_metadata(io::FileSystem& files, const std::string& metadata_log_dir,
                                            BrokerId replicas_of) {
  return StoredMetadataReader(files, raft_directory(metadata_log_dir), replicas_of).read();
}

FeatureProbe::FeatureProbe(io::Lane& lane, ports::PeersPort& peers,
                           const std::vector<io::Endpoint>& controllers, Duration timeout,
                           std::function<void(bool)> done)
    : outstanding_(controllers.size()), done_(std::move(done)) {
  // From a timer, so that `done` doesn't destroy a peer inside the peer's own call.
  const auto report = [this, &lane](bool supported) {
    if (!report_) report_ = lane.after({}, [done = done_, supported] { done(supported); });
  };
  if (controllers.empty()) report(false);
  // Connection limits let this form of client id pass as a node.
  for (const io::Endpoint& at : controllers) {
    ports::Kept<protocol::ApiVersionsRequest> request;
    request.message.client_software_name = "moldau";
    request.message.client_software_version = "unknown";
    ports::ask<protocol::ApiVersionsRequest>(
        *peers_.emplace_back(peers.open(lane, at, {.client_id = "raft-client-0"})), std::move(request),
        timeout, [this, report](const Result<ports::Replied<protocol::ApiVersionsResponse>>& reply) {
          const bool supported = reply && has_supported_levels(reply->message);
          if (--outstanding_ == 0 || supported) report(supported);
        });
  }
}

}  // namespace moldau
