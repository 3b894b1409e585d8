// For tests: what a broker has for replication, on a simulated machine: directories, partitions, their assignment, fetchers,
// the sender of ISRs, and a server that other brokers' fetches come to. Frames go from node to node through the
// test's link, which may delay, hold back and lose them.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "metadata/replay/image_replay.h"
#include "raft/metadata/lane_images.h"
#include "replication/driver/alter_partition_sender.h"
#include "replication/driver/assignment.h"
#include "replication/driver/image_brokers.h"
#include "replication/driver/replica_fetchers.h"
#include "replication/driver/testdata/replica_server.h"
#include "sim/sim_world.h"

namespace moldau::test {

// A frame's way to another node and the answer's way back; `done` runs once, on the asking lane, or never.
using SendFrame = std::function<void(io::Lane& from, const std::string& host, Buffer frame,
                                     std::move_only_function<void(std::optional<std::string>)> done)>;
using AlterPartition = std::function<void(ports::RequestContext, ports::Kept<protocol::AlterPartitionRequest>,
                                          ports::Answer<protocol::AlterPartitionResponse>)>;

class LinkPeer final : public ports::Peer {
 public:
  LinkPeer(io::Lane& lane, io::Endpoint at, SendFrame send)
      : lane_(lane), at_(std::move(at)), send_(std::move(send)) {}

  void send(ports::PeerRequest request) override {
    const int16_t version = request.versions.last;
    const protocol::ApiInfo& api = protocol::api_info(request.key);
    protocol::Encoder out;
    out.i16(static_cast<int16_t>(request.key));
    out.i16(version);
    out.i32(1);
    out.string(false, "broker");
    if (protocol::request_header_version(api, version) >= 2) out.uvarint(0);
    request.write(version, out);
    struct Waiting {
      decltype(request.done) done;
      io::Timer timer;
    };
    auto waiting = std::make_shared<Waiting>();
    waiting->done = std::move(request.done);
    const auto finish = [weak = std::weak_ptr(life_), waiting](Result<ports::PeerReply> reply) {
      waiting->timer.cancel();
      if (auto done = std::exchange(waiting->done, nullptr); done && !weak.expired()) done(std::move(reply));
    };
    waiting->timer = lane_.after(request.timeout, [finish] { finish(fail(ErrorCode::kRequestTimedOut)); });
    send_(lane_, at_.host, Buffer::copy_of(out.view()),
          [finish, &api, version](std::optional<std::string> answer) {
            if (!answer) return finish(fail(ErrorCode::kNetworkException));
            protocol::Decoder in(as_bytes(*answer));
            in.i32();
            if (protocol::response_header_version(api, version) >= 1) in.skip_tagged_part();
            const size_t body = answer->size() - in.remaining();
            finish(ports::PeerReply{version, Buffer::copy_of(as_bytes(*answer)), body});
          });
  }
  void move_to(const io::Endpoint& at) override { at_ = at; }
  const io::Endpoint& at() const override { return at_; }

 private:
  io::Lane& lane_;
  io::Endpoint at_;
  SendFrame send_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);
};

class LinkPeers final : public ports::PeersPort {
 public:
  explicit LinkPeers(SendFrame send) : send_(std::move(send)) {}
  std::unique_ptr<ports::Peer> open(io::Lane& lane, const io::Endpoint& at, ports::PeerOptions) override {
    return std::make_unique<LinkPeer>(lane, at, send_);
  }

 private:
  SendFrame send_;
};

// The controller, as far as brokers ask it for ISRs.
class LinkController final : public ports::ControllerPort {
 public:
  explicit LinkController(AlterPartition alter) : alter_(std::move(alter)) {}
  void execute(ports::ControllerCommand command) override {
    alter_(std::move(command.context),
           ports::from_any<protocol::AlterPartitionRequest>(std::move(command.request)),
           [answer = std::move(command.answer)](
               Result<ports::Kept<protocol::AlterPartitionResponse>> response) mutable {
             if (!response) return answer(std::unexpected(response.error()));
             answer(ports::to_any(std::move(*response)));
           });
  }

 private:
  AlterPartition alter_;
};

class ReplicaNode : public sim::Process {
 public:
  struct Links {
    SendFrame send;
    AlterPartition alter;
  };
  ReplicaNode(io::Runtime& runtime, BrokerId self, TopicOptions options, Duration max_lag, Links links)
      : runtime_(runtime),
        self_(self),
        options_(std::move(options)),
        max_lag_(max_lag),
        images_(runtime),
        peers_(std::move(links.send)),
        controller_(std::move(links.alter)) {
    home().post([this] { start(); });
  }
  ~ReplicaNode() override {
    fetchers_.reset(), assignment_.reset(), sender_.reset(), server_.reset();
    partitions_.reset(), directories_.reset();
  }

  bool started() const { return assignment_ != nullptr; }
  bool caught_up(Offset offset) const { return applied_ >= offset; }
  io::Lane& home() { return *runtime_.lanes().front(); }
  Partitions& partitions() { return *partitions_; }
  ReplicaFetchers& fetchers() { return *fetchers_; }
  std::shared_ptr<Partition> partition(const TopicPartition& id) {
    return partitions_ ? partitions_->lane(partitions_->lane_of(id)).find(id) : nullptr;
  }
  ReplicaServer& server() { return *server_; }

  // On the control lane. Images come one after another.
  void show(ImageChange change) {
    changes_.push_back(std::move(change));
    if (!applying_ && started()) apply_next();
  }

 private:
  void start() {
    std::vector<std::unique_ptr<LogDirectory>> roots;
    auto opened = LogDirectory::open(runtime_.files(), runtime_.logger(), {.root = "/data"});
    ASSERT(opened.has_value(), "the directory opens");
    roots.push_back(std::move(*opened));
    directories_ = std::make_unique<DataDirectories>(runtime_, std::move(roots), 2);
    std::vector<std::unique_ptr<PartitionLane>> lanes;
    for (io::Lane* lane : runtime_.lanes())
      lanes.push_back(std::make_unique<PartitionLane>(*lane, runtime_.pool(), runtime_.logger(), self_, 64));
    partitions_ = std::make_unique<Partitions>(std::move(lanes));
    sender_ = std::make_unique<AlterPartitionSender>(AlterPartitionSender::Parts{
        home(), runtime_.logger(), *partitions_, controller_, self_, [this] { return epoch_; }});
    ReplicaFetchOptions fetch;
    fetch.self = self_;
    fetch.fetchers = 1 + self_.value % 2;
    fetch.timeout = std::chrono::seconds(3);
    fetch.partition_bytes = 2000;
    fetchers_ = std::make_unique<ReplicaFetchers>(
        ReplicaFetchers::Parts{{runtime_.lanes().begin(), runtime_.lanes().end()},
                               runtime_.logger(),
                               *partitions_,
                               peers_,
                               fetch,
                               home()});
    for (size_t i = 0; i < partitions_->lanes(); ++i) set_up(partitions_->lane(i));
    assignment_ = std::make_unique<Assignment>(Assignment::Parts{
        home(),
        runtime_.logger(),
        runtime_.random(),
        *directories_,
        *partitions_,
        self_,
        [this](const ClusterImage& image, std::string_view topic) { return options_of(image, topic); },
        [](size_t, const Error& error) { ADD_FAILURE() << error.message; },
        {fetchers_.get(), "PLAINTEXT"}});
    server_ = std::make_unique<ReplicaServer>(home(), *partitions_, images_);
    if (!changes_.empty()) apply_next();
  }
  TopicOptions options_of(const ClusterImage& image, std::string_view topic) const {
    TopicOptions options = options_;
    if (const std::string* own = image.config(ConfigType::kTopic, topic, "min.insync.replicas"))
      options.min_insync_replicas = std::stoi(*own);
    return options;
  }
  void set_up(PartitionLane& lane) {
    PartitionHost& host = *lane.host();
    host.brokers = std::make_shared<ImageBrokers>(images_, host.lane,
                                                  std::make_shared<std::atomic<BrokerId>>(kNoBroker));
    host.max_lag = max_lag_;
    host.propose = [this](const TopicPartition& id, IsrChange change) {
      sender_->submit(id, std::move(change));
    };
    host.checkpoint = [this, &lane](io::Task done) {
      home().run([this, &lane, done = std::move(done)]() mutable {
        assignment_->checkpoint(
            [&lane, done = std::move(done)]() mutable { lane.lane().run(std::move(done)); });
      });
    };
    lane.lane().run([&lane] { lane.start_watching_followers(); });
  }
  void apply_next() {
    applying_ = true;
    const ImageChange change = std::move(changes_.front());
    changes_.pop_front();
    if (const BrokerRegistration* own = change.image->broker(self_)) epoch_ = own->epoch;
    fetchers_->set_broker_epoch(epoch_);
    assignment_->apply(change.image, change.delta, [this, image = change.image] {
      images_.publish(image, [this, offset = image->offset()] {
        applied_ = offset;
        applying_ = false;
        if (!changes_.empty()) apply_next();
      });
    });
  }

  io::Runtime& runtime_;
  BrokerId self_;
  TopicOptions options_;
  Duration max_lag_;
  BrokerEpoch epoch_{-1};
  LaneImages images_;
  LinkPeers peers_;
  LinkController controller_;
  std::unique_ptr<DataDirectories> directories_;
  std::unique_ptr<Partitions> partitions_;
  std::unique_ptr<AlterPartitionSender> sender_;
  std::unique_ptr<ReplicaFetchers> fetchers_;
  std::unique_ptr<Assignment> assignment_;
  std::unique_ptr<ReplicaServer> server_;
  std::deque<ImageChange> changes_;
  bool applying_ = false;
  Offset applied_{-1};
};

}  // namespace moldau::test
