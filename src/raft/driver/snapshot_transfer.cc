#include "raft/driver/snapshot_transfer.h"

#include "raft/driver/raft_wire.h"

namespace moldau {

void SnapshotTransfer::start(ports::Peer& leader, const OffsetAndEpoch& id, LeaderEpoch epoch) {
  core_.log_limited(io::Level::kInfo, (epoch == kAnyReplicaEpoch ? "fetching a voter's snapshot "
                                                                 : "fetching the leader's snapshot ") +
                                          snapshot_name(id));
  transfer_ = Transfer{&leader, id, epoch, nullptr};
  core_.in_pool([&files = core_.runtime.files(), directory = log_.directory(),
                 id] { return SnapshotReceiver::open(files, directory, id); },
                [this](Result<std::unique_ptr<SnapshotReceiver>> receiver) {
                  if (!receiver) return fail(receiver.error());
                  transfer_->receiver = std::move(*receiver);
                  fetch_piece();
                });
}

void SnapshotTransfer::fetch_piece() {
  if (core_.ended()) return;
  ports::Kept<protocol::FetchSnapshotRequest> request;
  protocol::FetchSnapshotRequest& message = request.message;
  message.cluster_id = core_.cluster.own();
  message.replica_id = core_.options.node_id.value;
  message.max_bytes = core_.options.snapshot_fetch_bytes;
  auto& topic = message.topics.emplace_back();
  topic.name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = transfer_->epoch.value;
  partition.snapshot_id = {transfer_->id.offset.value, transfer_->id.epoch.value};
  partition.position = transfer_->receiver->size();
  partition.replica_directory_id = core_.options.directory_id;
  ports::ask<protocol::FetchSnapshotRequest>(
      *transfer_->leader, std::move(request), core_.options.request_timeout,
      core_.guard([this](Result<ports::Replied<protocol::FetchSnapshotResponse>> reply) {
        core_.enter([this, reply = std::move(reply)] { reply ? on_piece(reply->message) : abandon(); });
      }));
}

void SnapshotTransfer::on_piece(const protocol::FetchSnapshotResponse& response) {
  const auto* partition = only_partition(response);
  if (!partition) return abandon();
  const EpochLeader leader{BrokerId(partition->current_leader.leader_id),
                           LeaderEpoch(partition->current_leader.leader_epoch)};
  const bool accepted = transfer_->epoch == kAnyReplicaEpoch
                            ? partition->error_code == 0
                            : core_.quorum.on_fetch_answer(static_cast<ErrorCode>(partition->error_code),
                                                           leader, endpoints_of(response, leader.leader),
                                                           transfer_->epoch, core_.now());
  const Bytes piece = partition->unaligned_records.bytes();
  const int64_t position = transfer_->receiver->size();
  if (!accepted || partition->position != position || (piece.empty() && position < partition->size))
    return abandon();
  core_.in_pool(
      [receiver = transfer_->receiver, bytes = Buffer::copy_of(piece)] { return receiver->add(bytes); },
      [this, size = partition->size](const Status& added) {
        if (!added) return fail(added.error());
        transfer_->receiver->size() < size ? fetch_piece() : finish();
      });
}

void SnapshotTransfer::finish() {
  core_.in_pool([receiver = transfer_->receiver] { return receiver->finish(); },
                [this](const Result<SnapshotInfo>& snapshot) {
                  if (!snapshot) return fail(snapshot.error());
                  if (core_.ended()) return;
                  log_.restart_after(transfer_->epoch, *snapshot, [this] {
                    transfer_.reset();
                    on_installed_();
                  });
                });
}

void SnapshotTransfer::fail(const Error& error) {
  core_.log_limited(io::Level::kError, error.message);
  abandon();
}

void SnapshotTransfer::abandon() {
  if (transfer_->receiver) {
    core_.in_pool(
        [receiver = transfer_->receiver] {
          receiver->discard();
          return Status();
        },
        [](const Status&) {});
  }
  transfer_.reset();
  core_.enter([this] { core_.quorum.on_fetch_lost(core_.now()); });
}

}  // namespace moldau
