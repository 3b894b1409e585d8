// For tests: the metadata, the share coordinator and the dead-letter topic of one group. Each response takes 5 ms.
#pragma once
#include <gtest/gtest.h>

#include <map>

#include "ports/dead_letters.h"
#include "ports/images.h"
#include "ports/share_state.h"
#include "share/testdata/model_coordinator.h"
#include "sim/sim_world.h"

namespace moldau::test {

class SharePeers final : public ports::ImagesPort,
                         public ports::ShareStatePort,
                         public ports::DeadLettersPort {
 public:
  using Done = ports::ShareStatePort::Done;

  explicit SharePeers(sim::SimWorld& world) : world_(world) {}

  const ClusterImage& current(const io::Lane& /*lane*/) const override { return ++image_reads, *image; }

  void read(io::Lane& from, SharePartitionKey key, LeaderEpoch epoch, StateDone done) override {
    LeaderEpoch& stored = states[key.partition].leader_epoch;
    stored = std::max(stored, epoch);
    read_summary(from, std::move(key), std::move(done));
  }
  void read_summary(io::Lane& from, SharePartitionKey key, StateDone done) override {
    if (state_error != ErrorCode::kNone) return respond(from, std::move(done), fail(state_error));
    respond(from, std::move(done), states[key.partition].read());
  }
  void write(io::Lane& from, SharePartitionKey key, ShareState update, Done done) override {
    ++writes;
    ModelCoordinator& state = states[key.partition];
    const ErrorCode error =
        update.state_epoch < state.state_epoch ? ErrorCode::kFencedStateEpoch : state_error;
    if (error != ErrorCode::kNone) return respond(from, std::move(done), fail(error));
    state.write(update);
    respond(from, std::move(done), Status());
  }
  void initialize(io::Lane& from, SharePartitionKey key, int32_t epoch, Offset start, Done done) override {
    ASSERT_TRUE(rewind_result) << "the test expects no rewind";
    ModelCoordinator& state = states[key.partition];
    if (*rewind_result) state = {.state_epoch = epoch, .start = start, .leader_epoch = state.leader_epoch};
    respond(from, std::move(done), *rewind_result);
  }
  void remove(io::Lane& /*from*/, SharePartitionKey /*key*/, Done /*done*/) override {
    ADD_FAILURE() << "only the group coordinator deletes state";
  }
  void send(io::Lane& from, ports::DeadLetters sent, Done done) override {
    if (!has_dead_letter_topic)
      return respond(from, std::move(done), fail(ErrorCode::kUnknownTopicOrPartition, "no topic"));
    for (const ports::DeadLetter& letter : sent.each) letters.push_back(letter.offset.value);
    respond(from, std::move(done), Status());
  }

  std::shared_ptr<const ClusterImage> image;
  std::map<TopicPartition, ModelCoordinator> states;
  ErrorCode state_error = ErrorCode::kNone;
  std::optional<Status> rewind_result;
  int writes = 0;
  mutable int image_reads = 0;  // each visit of a window has one
  bool has_dead_letter_topic = false;
  std::vector<int64_t> letters;

 private:
  template <class Callback, class Value>
  void respond(io::Lane& lane, Callback done, Value value) {
    io::Task task = [done = std::move(done), value = std::move(value)]() mutable { done(std::move(value)); };
    world_.after(from_ms(5), [&lane, task = std::move(task)]() mutable { lane.post(std::move(task)); });
  }

  sim::SimWorld& world_;
};

}  // namespace moldau::test
