#include "sim/search/search_state.h"

#include <algorithm>

namespace moldau::sim {
namespace {

template <class... Numbers>
void put(std::string& key, Numbers... numbers) {
  (key.push_back(static_cast<char>(numbers)), ...);
}

void put_ids(std::string& key, const std::vector<BrokerId>& ids) {
  put(key, ids.size());
  for (const BrokerId id : ids) put(key, id.value);
}

void put_leader(std::string& key, const Leader& leader) {
  const LeaderTerm& term = leader.term();
  put(key, term.partition_epoch.value, term.slack, leader.high_watermark().value, leader.epoch_start().value,
      leader.pending() != nullptr, leader.awaits_metadata());
  put_ids(key, term.isr);
  put_ids(key, term.other_members);
  if (leader.pending()) key += key_of(*leader.pending());
  for (const FollowerState& f : leader.followers())
    put(key, f.log_end.value, f.broker_epoch.value_or(BrokerEpoch(-2)).value, f.verified,
        f.fetched_since_isr_change, f.last_caught_up == FollowerState::kNever);
}

}  // namespace

std::string SearchState::key() const {
  std::string key = std::to_string(controller) + '|' + committed + '|';
  put(key, records, fencings, crashes, holders_absent);
  for (const SearchBroker& b : brokers) {
    key += b.log + '|';
    put(key, b.crashed, b.leader_epoch.value, b.leader.has_value(), b.request.has_value(),
        b.response.has_value());
    put(key, b.high_watermark, b.led_from, b.uncommitted, b.bad, b.untouched, b.conflict.value);
    if (b.leader) {
      key += std::to_string(b.metadata.value_or(0)) + '|';
      put_leader(key, *b.leader);
    }
    if (b.request) key += key_of(*b.request);
    if (b.response) put(key, b.response->error, b.response->partition_epoch.value);
  }
  return key;
}

bool SearchState::has_bad_broker() const {
  return std::ranges::any_of(brokers, &SearchBroker::bad);
}

bool SearchState::has_second_history() const {
  return std::ranges::any_of(brokers, [&](const SearchBroker& b) {
    const size_t end = b.leader ? static_cast<size_t>(b.leader->high_watermark().value) : 0;
    return end > b.high_watermark && !committed.starts_with(b.log.substr(0, end));
  });
}

std::string SearchState::violation(const PartitionRegistration& partition) const {
  if (has_second_history() && !holders_absent) return "I6: two leaders have committed different records";
  if (has_bad_broker())
    return partition.may_truncate.empty() ? "" : "consent to lose: a replica may truncate";
  int lacking = 0;
  for (size_t i = 0; i < brokers.size(); ++i) {
    const SearchBroker& b = brokers[i];
    const BrokerId id(static_cast<int32_t>(i + 1));
    if (b.crashed || b.log.starts_with(committed)) continue;
    if (partition.leader == id) return "I3: the leader lacks a committed record";
    if (partition.is_clean_member(id) && ++lacking > partition.slack)
      return "Q2: too many clean members lack a committed record";
    if (partition.slack > 0 && partition.is_member(id) && !committed.starts_with(b.log))
      return "Q1: a member's log differs from the committed log";
  }
  return {};
}

}  // namespace moldau::sim
