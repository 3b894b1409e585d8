#include "mirror_driver/mirrors.h"

#include "io/fan_out.h"
#include "metadata/topic_names.h"
#include "mirror/description.h"
#include "mirror_driver/mirror_lane.h"
#include "mirror_driver/offset_round.h"
#include "mirror_driver/topic_round.h"
#include "replication/partition/partitions.h"

namespace moldau::mirror {

struct Mirrors::Running {
  explicit Running(PollContext given) : context(std::move(given)) {
    quota->set_throttled(Uuid(), {.all = true});
  }
  void poll_soon() {
    if (context.settings.is_restore()) return;
    topics.poll_soon();
    offsets.poll_soon();
  }

  PollContext context;
  SourcePoll topics{context, make_topic_round(context)}, offsets{context, make_offset_round(context)};
  std::shared_ptr<ReplicationQuota> quota = std::make_shared<ReplicationQuota>(11, std::chrono::seconds(1));
};

struct Mirrors::Probe {
  Probe(const BrokerParts& parts, const std::string& name, Described callback)
      : source(parts.lane(), parts.files, name), done(std::move(callback)) {}

  SourceClient source;
  Described done;
};

Mirrors::Mirrors(BrokerParts parts, Partitions& partitions)
    : p_(std::move(parts)), partitions_(partitions), progress_(partitions.lanes()) {
  for (size_t i = 0; i < partitions.lanes(); ++i)
    lanes_.push_back(
        std::make_unique<MirrorLane>(partitions.lane(i), p_.files, [this, i](ProgressMap progress) {
          p_.lane().post(lifetime_.guard(
              [this, i, progress = std::move(progress)]() mutable { on_progress(i, std::move(progress)); }));
        }));
}

Mirrors::~Mirrors() = default;

void Mirrors::apply(const ClusterImage& image, const ClusterDelta& delta) {
  if (is_closed_ ||
      (image.feature_level(kMirrorFeature) == 0 && delta.before->feature_level(kMirrorFeature) == 0))
    return;
  const auto is_mirrored = [&](std::string_view topic) {
    return image.config(ConfigType::kTopic, topic, kMirrorKey) ||
           delta.before->config(ConfigType::kTopic, topic, kMirrorKey);
  };
  std::set<Uuid> changed;
  bool has_new_settings = false;
  for (const auto& [id, change] : delta.topics)
    if (is_mirrored(change.name)) changed.insert(id);
  for (const ConfigResourceView resource : delta.configs) {
    has_new_settings |= resource == kSettingsResource;
    if (const TopicImage* topic = image.topic(resource.name); topic && is_mirrored(resource.name))
      changed.insert(topic->id);
  }
  if (has_new_settings) follow_settings(image);
  if (has_new_settings || !changed.empty()) tell_lanes(image, changed);
}

void Mirrors::follow_settings(const ClusterImage& image) {
  const auto mirrors = read_mirrors(image);
  std::erase_if(running_, [&](const auto& entry) { return !mirrors.contains(entry.first); });
  for (const auto& [name, settings] : mirrors) {
    std::unique_ptr<Running>& running = running_[name];
    if (!running) running = std::make_unique<Running>(PollContext{p_, *this, name, {}});
    running->context.settings = settings;
    running->quota->set_limit(settings.bytes_per_second());
    running->poll_soon();
  }
}

void Mirrors::tell_lanes(const ClusterImage& image, const std::set<Uuid>& topics) {
  MirrorLane::Change common;
  for (const auto& [name, running] : running_) {
    const Settings& settings = running->context.settings;
    common.rules[name] = {std::string(settings.get(kSourceClusterId)), settings.bytes_per_second(),
                          running->quota, settings.is_restore()};
  }
  std::vector changes(lanes_.size(), common);
  for (const Uuid& id : topics) {
    const TopicImage* topic = image.topic(id);
    LaneCopies::Led led;
    if (const auto mark = topic ? TopicMark::read(image, topic->name) : std::nullopt)
      led = {topic->name, std::make_shared<const TopicMark>(*mark), {}};
    for (MirrorLane::Change& change : changes) change.topics[id] = led;
    if (!topic || !led.mark) continue;
    topic->partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      if (partition.leader == p_.self)
        changes[partitions_.lane_of({id, index})].topics[id].partitions[index] = partition.leader_epoch;
    });
  }
  for (size_t i = 0; i < lanes_.size(); ++i)
    partitions_.lane(i).lane().post(
        [&lane = *lanes_[i], change = std::move(changes[i])] { lane.apply(change); });
}

void Mirrors::on_progress(size_t lane, ProgressMap progress) {
  progress_[lane] = std::move(progress);
  if (is_reporting_ || is_closed_) return;
  protocol::ReportMirrorRequest report = unreported_progress(p_.image(), progress_);
  if (report.partitions.empty()) return;
  is_reporting_ = true;
  p_.controller.submit({.lane = &p_.lane()}, ports::self_contained(std::move(report)),
                       lifetime_.guard([this](const auto& /*reply*/) { is_reporting_ = false; }));
}

void Mirrors::close() {
  is_closed_ = true;
  running_.clear();
  for (auto& [id, probe] : std::exchange(probes_, {})) probe->done(fail(ErrorCode::kBrokerNotAvailable));
  for (size_t i = 0; i < lanes_.size(); ++i)
    partitions_.lane(i).lane().post([&lane = *lanes_[i]] { lane.close(); });
}

void Mirrors::describe(io::Lane& from, ports::MirrorQuery query, Described done) {
  p_.lane().post(lifetime_.guard([this, &from, query = std::move(query), done = std::move(done)]() mutable {
    answer(query, [&from, done = std::move(done)](auto result) mutable {
      from.post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
    });
  }));
}

void Mirrors::copy(io::Lane& from, ports::Kept<protocol::CopyBatchesRequest> request,
                   ports::Answer<protocol::CopyBatchesResponse> done) {
  const auto shared = std::make_shared<const ports::Kept<protocol::CopyBatchesRequest>>(std::move(request));
  std::vector<io::Lane*> lanes;
  for (const auto& part : shared->message.partitions)
    lanes.push_back(
        &partitions_.lane(partitions_.lane_of({part.topic_id, PartitionId(part.partition_index)})).lane());
  const auto take = [this, shared](size_t i, auto reply) {
    const auto& part = shared->message.partitions[i];
    const TopicPartition id{part.topic_id, PartitionId(part.partition_index)};
    PartitionCopy* copy = lanes_[partitions_.lane_of(id)]->restored(shared->message.mirror, id);
    if (!copy) return reply(PushOutcome{.error = ErrorCode::kNotLeaderOrFollower});
    const Bytes bytes = part.records.bytes();
    const Buffer& frame = shared->frame;
    copy->on_pushed({Offset(part.log_start_offset), Offset(part.log_end_offset)}, Offset(part.after_offset),
                    bytes.empty()
                        ? Buffer()
                        : frame.slice(static_cast<size_t>(bytes.data() - frame.data()), bytes.size()),
                    std::move(reply));
  };  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): std::move_only_function frees its target
  io::gather<PushOutcome>(
      from, lanes, take, [done = std::move(done)](std::vector<PushOutcome> outcomes) mutable {
        ports::Kept<protocol::CopyBatchesResponse> response;
        for (PushOutcome& each : outcomes)
          response.message.partitions.push_back(
              {static_cast<int16_t>(each.error), response.arena.keep(std::move(each.problem)), each.is_busy,
               each.log.start.value, each.log.committed.value, each.log.end.value});
        done(std::move(response));
      });
}

void Mirrors::answer(const ports::MirrorQuery& query, Described done) {
  if (is_closed_) return done(fail(ErrorCode::kBrokerNotAvailable));
  if (query.probe) return probe(query.name, std::move(done));
  if (const auto found = running_.find(query.name); query.refresh && found != running_.end())
    found->second->poll_soon();
  done(description(query.name));
}

void Mirrors::probe(const std::string& name, Described done) {
  constexpr size_t kMostProbes = 16;
  if (const Status valid = validate_mirror_name(name); !valid) return done(std::unexpected(valid.error()));
  if (probes_.size() >= kMostProbes) return done(fail(ErrorCode::kThrottlingQuotaExceeded));
  const uint64_t id = ++last_probe_;
  probes_[id] = std::make_unique<Probe>(p_, name, std::move(done));
  probes_[id]->source.describe(std::vector<std::string>(), [this, id](const Result<SourceView>& view) {
    const std::unique_ptr<Probe> ended = std::move(probes_.extract(id).mapped());
    if (!view) return ended->done(invalid_config(view.error().message));
    protocol::DescribeMirrorResponse response{.probed_cluster_id = view->cluster_id};
    const std::vector<std::string>& warnings = ended->source.file_warnings();
    response.mirrors.emplace_back().problems.assign(warnings.begin(), warnings.end());
    ended->done(ports::self_contained(std::move(response)));
  });
}

ports::Kept<protocol::DescribeMirrorResponse> Mirrors::description(std::string_view name) const {
  Arena arena;
  protocol::DescribeMirrorResponse response{
      .topics = describe_topics(p_.image(), name, progress_, p_.lane().clock().now(), arena)};
  for (const auto& [each, running] : running_) {
    if (!name.empty() && each != name) continue;
    auto& mirror = response.mirrors.emplace_back();
    mirror.name = each;
    for (const auto& [key, value] : running->context.settings.values) mirror.settings.push_back({key, value});
    for (const PollFindings* found : {&running->topics.findings(), &running->offsets.findings()}) {
      mirror.problems.insert(mirror.problems.end(), found->problems.begin(), found->problems.end());
      mirror.local_groups.insert(mirror.local_groups.end(), found->local_groups.begin(),
                                 found->local_groups.end());
    }
  }
  return ports::self_contained(std::move(response));
}

std::vector<std::string> Mirrors::problems() const {
  std::vector<std::string> messages;
  for (const auto& [name, running] : running_) {
    if (auto problem = health_problem(description(name).message.topics))
      messages.push_back("mirror " + name + " " + *problem);
    else if (running->offsets.has_failed_for(kLongestSilence))
      messages.push_back("mirror " + name +
                         " does not copy all group offsets: " + running->offsets.findings().problems.front());
  }
  return messages;
}

void Mirrors::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) -> metrics::Writer {
    auto described = running_.empty() ? ports::Kept<protocol::DescribeMirrorResponse>() : description({});
    return [described = std::move(described), stalled = problems().size()](metrics::PrometheusText& out) {
      out.gauge("moldau_mirrors_stalled", "Mirrors that do not copy some partitions or group offsets.",
                uint64_t{stalled});
      write_metrics(described.message, out);
    };
  });
}

}  // namespace moldau::mirror
