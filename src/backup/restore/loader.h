// Loader: sends the batches of a point to the leaders of the restored partitions, which keep their offsets. What a leader reports
// decides what is sent next, so a load continues after a kill, and after a change of the leader.
//
// Invariant
//   NoFalseGap  a leader appends batches only if its log still has all that it has reported. Otherwise the pass begins again
#pragma once
#include "backup/store/chunk_reader.h"
#include "client/cluster.h"

namespace moldau::backup {

class Loader {
 public:
  struct Target {
    std::string topic;
    Uuid topic_id;  // in this cluster
    int32_t index = 0;
    Chain chain;
    Offset start, end;  // at the point

    // What its leader has last reported.
    BrokerId leader = kNoBroker;
    Offset log_start{0}, committed{0}, log_end{0};
    bool is_busy = false;

    std::string text() const;
    WantedRange wanted() const;
  };
  // Gets the bytes that this run has sent, and that it has to send. An error interrupts the load.
  using OnProgress = std::function<Status(int64_t done, int64_t total)>;

  Loader(client::Cluster& cluster, Bucket& bucket, std::string mirror, std::vector<Target> targets,
         OnProgress on_progress)
      : cluster_(cluster),
        bucket_(bucket),
        mirror_(std::move(mirror)),
        targets_(std::move(targets)),
        on_progress_(std::move(on_progress)) {}

  // The bytes that the targets lack, from the indexes alone. An error names an index that is missing or damaged.
  static Result<int64_t> measure(Bucket& bucket, std::span<const Target> targets);
  // Until all is committed.
  Status run();

 private:
  struct Piece {
    Target* target = nullptr;
    Bytes batches{};
    bool is_reported = false;
  };

  Status pass();
  Status send_chunks(std::span<const Chunk> chunks);
  Status fill_gaps();
  Status poll();
  Status send(std::vector<Piece> pieces);
  Result<bool> exchange(std::span<Piece> pieces);
  Result<bool> take(Piece& piece, const auto& reported);
  void find_leaders();

  client::Cluster& cluster_;
  Bucket& bucket_;
  const std::string mirror_;
  std::vector<Target> targets_;
  const OnProgress on_progress_;
  std::map<int64_t, Target*> by_chain_;
  int64_t done_ = 0, total_ = 0;
  bool has_lost_leader_ = true;
  bool is_rewound_ = false;  // a log has lost what this pass had sent
  Instant polled_at_;
  std::string problem_;
};

}  // namespace moldau::backup
