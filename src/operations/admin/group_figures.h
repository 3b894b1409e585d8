// GroupFigures: the members and the lag of many groups, with a few requests to each coordinator and each leader.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "operations/admin/group_lag.h"

namespace moldau::client {

// In small letters. Older brokers list no type, and Apache Kafka's brokers write it with a capital letter.
std::string type_of(const ListedGroup& group);

enum class GroupOrder { kId, kLag, kAge };

class GroupFigures {
 public:
  struct Options {
    std::optional<std::string> topic = std::nullopt;  // only this topic counts
    size_t max_offsets = SIZE_MAX;                    // no further groups are fetched after this many
  };

  GroupFigures(BrokerRequests& brokers, Options options, LagWarner warn)
      : brokers_(brokers), options_(std::move(options)), warn_(std::move(warn)) {}

  // Reads the members, and the lag in offsets. Call it once.
  void read(std::span<const ListedGroup> groups);
  // For some of the groups that were read. It costs the leaders a read for each offset that lags.
  void read_ages(std::span<const ListedGroup> groups);

  // Whether the group has an offset in the topic, or a member that is assigned to it.
  bool consumes(const ListedGroup& group) const;
  std::optional<int64_t> members(const ListedGroup& group) const;
  TotalLag lag(const ListedGroup& group) const;
  // The largest first and the unknown last. Equal ones, and all with kId, keep their order.
  void sort(std::vector<ListedGroup>& groups, GroupOrder order) const;

 private:
  bool counts(std::string_view topic) const { return !options_.topic || topic == *options_.topic; }
  bool accepts(int16_t code);
  void describe(std::span<const ListedGroup> groups);
  void take_members(const auto& replies);
  void fetch_offsets(std::span<const ListedGroup> groups);
  void fetch_share_lags(std::span<const ListedGroup> groups);
  void keep(std::string_view group, const GroupOffsets& offsets);

  BrokerRequests& brokers_;
  const Options options_;
  const LagWarner warn_;
  std::map<std::string, int64_t> members_;               // by group id
  std::map<std::string, GroupInfo, std::less<>> infos_;  // likewise
  std::map<std::string, GroupLags> lags_;
  size_t offsets_ = 0;
};

}  // namespace moldau::client
