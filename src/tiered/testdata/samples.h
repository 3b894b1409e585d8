// Segments for tests, and what Apache Kafka 4.3.1 with Aiven's plugin 1.0.0 wrote for two small topics.
#pragma once
#include <absl/strings/escaping.h>

#include "tiered/remote_segment.h"

namespace moldau::tiered::samples {

// `epochs`: pairs of an epoch and its start.
inline std::vector<EpochEntry> epoch_history(std::initializer_list<std::pair<int32_t, int64_t>> epochs) {
  std::vector<EpochEntry> entries;
  entries.reserve(epochs.size());
  for (const auto& [epoch, start] : epochs) entries.push_back({LeaderEpoch(epoch), Offset(start)});
  return entries;
}

inline RemoteSegment segment(uint64_t id, int64_t start, int64_t end,
                             const std::vector<EpochEntry>& epochs = epoch_history({{0, 0}})) {
  return {.id = {7, id},
          .start_offset = Offset(start),
          .end_offset = Offset(end),
          .size_bytes = 100,
          .state = SegmentState::kCopyFinished,
          .epochs = epochs_between(epochs, Offset(start), Offset(end))};
}

inline RemoteSegment in_state(RemoteSegment segment, SegmentState state) {
  segment.state = state;
  return segment;
}

inline const std::string kLogKey =
    "pre/plain-qq9unoNbTP-SeGw1u-yjIA/0/00000000000000000000-yq_fqyHPRZuxhDK9Rx1HKA.log";
inline const std::string kPlainManifest =
    R"({"version":"1","chunkIndex":{"type":"fixed","originalChunkSize":4096,"originalFileSize":15186,"trans)"
    R"(formedChunkSize":4096,"finalTransformedChunkSize":2898},"segmentIndexes":{"offset":{"position":0,"si)"
    R"(ze":16},"timestamp":{"position":16,"size":24},"producerSnapshot":{"position":40,"size":56},"leaderEp)"
    R"(och":{"position":96,"size":8},"transaction":{"position":104,"size":34}},"compression":false,"remoteL)"
    R"(ogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"qq9unoNbTP-SeGw1u-yjIA","to)"
    R"(picPartition":{"topic":"plain","partition":0}},"id":"yq_fqyHPRZuxhDK9Rx1HKA"},"startOffset":0,"endOf)"
    R"(fset":83,"maxTimestampMs":1798433164143,"brokerId":1,"eventTimestampMs":1798433164358,"segmentLeader)"
    R"(Epochs":{"0":0},"txnIdxEmpty":false}})";
inline const std::string kZstdManifest =
    R"({"version":"1","chunkIndex":{"type":"variable","originalChunkSize":4096,"originalFileSize":12818,"tr)"
    R"(ansformedChunks":"KLUv/SAQgQAAAAAABAAACI4BEzkAAAABXg=="},"segmentIndexes":{"offset":{"position":0,"s)"
    R"(ize":16},"timestamp":{"position":16,"size":24},"producerSnapshot":{"position":40,"size":56},"leaderE)"
    R"(poch":{"position":96,"size":8},"transaction":{"position":104,"size":34}},"compression":true,"remoteL)"
    R"(ogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"BvtKdI1ARZO27961mstKkA","to)"
    R"(picPartition":{"topic":"zstd","partition":0}},"id":"eRYEsuVGS3yL2RMGkzeKnA"},"startOffset":0,"endOff)"
    R"(set":41,"maxTimestampMs":1798433158583,"brokerId":1,"eventTimestampMs":1798433158678,"segmentLeaderE)"
    R"(pochs":{"0":0},"txnIdxEmpty":false}})";
inline const std::string kStartedRecord = absl::HexStringToBytes(
    "01000006706c61696eaaaf6e9e835b4cff92786c35bbeca3200000000000caafdfab21cf459bb18432bd471d472800000000"
    "0000000000000000000000005300000001000001a2baf84b6f000001a2baf84c46020000000000000000000000000000003b"
    "52000000");
inline const std::string kFinishedRecord = absl::HexStringToBytes(
    "01010006706c61696eaaaf6e9e835b4cff92786c35bbeca3200000000000caafdfab21cf459bb18432bd471d472800000000"
    "01000001a2baf84cf85b030003fafa010105057072652f024b4b706c61696e2d717139756e6f4e6254502d5365477731752d"
    "796a49412f302f30303030303030303030303030303030303030302d79715f6671794850525a757868444b39527831484b41"
    "0100");

}  // namespace moldau::tiered::samples
