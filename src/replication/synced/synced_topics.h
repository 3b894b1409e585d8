// SyncedTopics: keeps the SyncedFile in line with the topics' flush.messages. See docs/internals/trusted-logs.md.
//
// Invariants
//   flushed before listed  a topic enters the file after its replicas sync every append, and each has been flushed since
//   synced while listed    its replicas keep flush.messages=1 until it has durably left the file, whatever the metadata says
//   state follows data     while a client's topic is synced, so is each coordinator's topic without a flush.messages of its own
//
// No image waits for the file, so a full or stalled disk delays only the change of the setting.
// Owner: the control lane.
#pragma once
#include <functional>
#include <map>
#include <memory>

#include "metadata/cluster_delta.h"
#include "replication/logs/data_directories.h"
#include "replication/partition/partitions.h"
#include "replication/synced/synced_file.h"

namespace moldau {

class SyncedTopics {
 public:
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    DataDirectories& directories;
    Partitions& partitions;
    BrokerId self;
    std::function<TopicOptions(const ClusterImage&, std::string_view topic)> configured;
  };
  SyncedTopics(Parts parts, const Uuid& incarnation, SyncedFile stored);

  // The options that the topic's replicas must use.
  TopicOptions options_of(const ClusterImage& image, std::string_view topic) const;
  // Call these before and after the replicas apply an image.
  void begin_image(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta);
  void end_image();
  // The broker registers again as unclean. The file lists nothing until an image has that incarnation.
  void set_incarnation(const Uuid& incarnation);
  void stop() { stopped_ = true; }

 private:
  void review_topic(const Uuid& id);
  void review_coordinator_topics();
  bool follows_data(std::string_view topic) const;
  SyncedFile wanted_file() const;
  void advance();
  void release_unlisted();
  void flush_then_store(std::set<Uuid> added);
  void store(SyncedFile content);
  void end_round(bool succeeded);

  Parts p_;
  Uuid incarnation_;
  std::shared_ptr<const ClusterImage> image_;  // the last one that the replicas have begun to apply
  std::set<Uuid> synced_data_;                 // the clients' topics with flush.messages=1 in it
  std::set<Uuid> configured_;                  // those, and the synced topics of the cluster itself
  SyncedFile stored_;                          // empty after a write that failed
  std::set<Uuid> listed_;                      // may be in the file, also after a write that failed
  std::set<Uuid> held_;                        // sync every append; includes configured_ and listed_
  bool changed_ = false;
  bool applying_ = false;
  bool busy_ = false;
  bool stopped_ = false;
  io::Timer retry_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
