// The checker finds what is wrong with a bad history, and nothing with a good one.
#include "sim/history/history_checker.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "sim/history/history_text.h"

namespace moldau::sim {
namespace {

std::vector<NamedHistory> read(const std::string& name) {
  std::ifstream file(MOLDAU_TESTDATA "/" + name);
  EXPECT_TRUE(file.good()) << name;
  return parse_histories(file);
}

std::string text_of(const std::vector<HistoryFault>& faults) {
  std::string text;
  for (const HistoryFault& fault : faults) text += fault.reason + ": " + fault.text + "\n";
  return text;
}

bool has(const std::vector<HistoryFault>& faults, const std::string& reason) {
  return std::ranges::any_of(faults, [&](const HistoryFault& f) { return f.reason == reason; });
}

TEST(HistoryCheckerTest, good_histories_are_accepted) {
  const auto histories = read("good_histories.txt");
  ASSERT_GE(histories.size(), 15u);
  for (const auto& history : histories) {
    const auto faults = check_history(history.events);
    EXPECT_TRUE(faults.empty()) << history.name << "\n" << text_of(faults);
  }
}

TEST(HistoryCheckerTest, bad_histories_are_refused_each_for_its_reason) {
  const auto histories = read("bad_histories.txt");
  ASSERT_GE(histories.size(), 60u);
  for (const auto& history : histories) {
    const auto faults = check_history(history.events);
    EXPECT_TRUE(has(faults, history.reason)) << history.reason << ": " << history.name << "\n"
                                             << text_of(faults);
    // Nothing that follows from it is told under a name that has nothing to do with it.
    EXPECT_LE(faults.size(), 4u) << history.name << "\n" << text_of(faults);
  }
}

// A good history of many sends, with one thing changed.
ClientHistory long_history() {
  ClientHistory history;
  using Kind = HistoryEvent::Kind;
  for (int32_t i = 0; i < 200; ++i) {
    history.push_back({.kind = Kind::kSend, .client = i % 3, .operation = i, .records = {{0, i, 0}}});
    history.push_back({.kind = Kind::kAcked, .operation = i, .offset = i});
  }
  int32_t operation = 1000;
  for (int64_t at = 0; at < 200; at += 10) {
    history.push_back({.kind = Kind::kPoll, .client = 9, .operation = operation, .offset = at, .epoch = 1});
    HistoryEvent polled{.kind = Kind::kPolled, .operation = operation++, .end = 200};
    for (int64_t i = at; i < at + 10; ++i) polled.records.push_back({i, i, 1});
    history.push_back(polled);
  }
  history.push_back({.kind = Kind::kEnd, .offset = 200});
  return history;
}

TEST(HistoryCheckerTest, any_one_change_of_a_good_history_is_found) {
  ASSERT_TRUE(check_history(long_history()).empty());
  int changed = 0;
  for (size_t i = 0; i < long_history().size(); ++i) {
    ClientHistory history = long_history();
    HistoryEvent& event = history[i];
    using Kind = HistoryEvent::Kind;
    switch (event.kind) {
      case Kind::kAcked: event.offset += i % 2 ? 1 : -1; break;
      case Kind::kPolled: {
        SeenRecord& record = event.records[i % event.records.size()];
        (i % 4 < 2 ? record.value : record.offset) += 1;
        break;
      }
      case Kind::kSend: event.records[0].value += 1000; break;
      case Kind::kEnd: event.offset -= 1; break;
      default: continue;
    }
    ++changed;
    EXPECT_FALSE(check_history(history).empty()) << "event " << i;
  }
  EXPECT_GT(changed, 400);
}

}  // namespace
}  // namespace moldau::sim
