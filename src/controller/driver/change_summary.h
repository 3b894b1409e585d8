// ChangeSummary: turns the records of one plan into lines for the operator's log. It observes their replay, so a change is
// described the same way whichever operation made it.
//
// Invariants
//   L1  a plan of any size gives a bounded number of lines, each of bounded length
//   L2  the value of a password, or of an unknown key, is never in a line; nor is a SCRAM salt or key
// Owner: the controller's lane.
#pragma once
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "metadata/image_observer.h"

namespace moldau {

class ChangeSummary final : public ImageObserver {
 public:
  static constexpr size_t kMaxLinesPerKind =
      50;  // of topics, brokers and configurations; one more line counts the rest
  static constexpr size_t kMaxSettings = 20;   // named in the line of one resource
  static constexpr size_t kMaxPartitions = 5;  // named in the line that counts a kind of partition change

  // Before `record` is replayed. It stays valid meanwhile.
  void begin_record(Bytes record) { record_ = record; }
  // Before a plan that may delete ACLs, whose records have only ids.
  void remember_acls(const SecurityImage& security) { former_acls_ = security.acls; }
  // The lines for everything since the last call.
  std::vector<std::string> take_lines();

  void on_topic_created(const TopicImage& topic) override;
  void on_topic_deleted(const TopicImage& topic) override;
  void on_partition(const TopicImage& topic, PartitionId partition, const PartitionRegistration* before,
                    const PartitionRegistration& after) override;
  void on_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) override;
  void on_config(const ConfigResource& resource) override;
  void on_feature(const std::string& name) override;
  void on_client_quotas() override;
  void on_security() override;

 private:
  // Items of which only the first are kept.
  struct Sample {
    std::vector<std::string> first;
    size_t count = 0;

    template <class Describe>
    void add(size_t limit, const Describe& describe) {
      if (count++ < limit) first.push_back(describe());
    }
    std::string text() const;  // a, b and 7 more
  };
  // A topic or another resource, with what its consecutive records changed.
  struct Resource {
    std::string name;
    Uuid id;
    size_t partitions = 0;
    size_t replication_factor = 0;
    Sample settings;
  };
  struct Resources {
    std::vector<Resource> first;
    size_t count = 0;
    std::string last_name;

    bool is_last(std::string_view name) const { return count > 0 && last_name == name; }
    Resource* open(std::string_view name);  // null: beyond kMaxLinesPerKind
  };
  enum PartitionChange : uint8_t {
    kReassignmentStarted,
    kReassignmentCancelled,
    kReassignmentCompleted,
    kPlaceholdersFilled,
    kLeaderElected,
    kLeaderLost,
    kIsrShrunk,
    kIsrExpanded,
    kPartitionChangeKinds
  };

  static PartitionChange assignment_change(const PartitionRegistration& before,
                                           const PartitionRegistration& after);

  Bytes record_;
  PersistentMap<Uuid, StandardAcl> former_acls_;
  Sample brokers_, security_;
  Resources created_, deleted_, grown_, configured_;
  std::array<Sample, kPartitionChangeKinds> partitions_;
};

}  // namespace moldau
