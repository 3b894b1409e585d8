#include "io/name_resolver.h"

#include <gtest/gtest.h>

#include "io/timer_queue.h"

namespace moldau::io {
namespace {

class NameResolverTest : public testing::Test, public Lane, public Clock {
 public:
  int index() const override { return 0; }
  bool inside() const override { return true; }
  void post(Task task) override { posted_.push_back(at(now_, std::move(task))); }
  Timer at(Instant when, Task task) override { return timers_.add(when, std::move(task)); }
  const Clock& clock() const override { return *this; }
  Instant now() const override { return now_; }
  WallMs wall_ms() const override { return 0; }

 protected:
  void resolve(const std::string& host) {
    resolver_.resolve(
        host, [this](const NameResolver::Addresses& found) { results_ += found ? found->front() : "!"; });
  }
  void succeed(const std::string& host, const std::string& address) {
    lookups_.extract(host).mapped()(std::vector{address});
  }
  void fail_with(const std::string& host, IoError::Kind kind) {
    lookups_.extract(host).mapped()(std::unexpected(IoError{kind, ""}));
  }
  // The addresses that callers have got since the last call; "!" for an error.
  std::string results(Duration wait = {}) {
    timers_.run_due(now_ += wait, 100);
    return std::exchange(results_, "");
  }

 private:
  Instant now_;
  TimerQueue timers_;
  std::vector<Timer> posted_;
  std::string results_;
  std::map<std::string, NameResolver::Resolved> lookups_;
  NameResolver resolver_{*this, [this](const std::string& host, NameResolver::Resolved done) {
                           EXPECT_TRUE(lookups_.emplace(host, std::move(done)).second) << "OneLookupPerName";
                         }};
};

TEST_F(NameResolverTest, ADeadNameDelaysNoOtherAndHasABoundedQueue) {
  for (size_t i = 0; i <= NameResolver::kMaxWaitingPerName; ++i) resolve("dead");
  EXPECT_EQ(results(), "!");
  resolve("live");
  resolve("live");
  succeed("live", "1");
  EXPECT_EQ(results(), "11");
}

TEST_F(NameResolverTest, TheLastAddressesBridgeAnOutageOfTheNameServer) {
  resolve("a");
  succeed("a", "1");
  resolve("a");
  EXPECT_EQ(results(), "1");
  EXPECT_EQ(results(NameResolver::kMaxWait), "1");
  resolve("a");
  EXPECT_EQ(results(), "1");
  succeed("a", "2");
  resolve("a");
  fail_with("a", IoError::Kind::kUnreachable);
  EXPECT_EQ(results(), "2");
  resolve("a");
  fail_with("a", IoError::Kind::kNotFound);
  resolve("a");
  EXPECT_EQ(results(NameResolver::kMaxWait), "!");
}

}  // namespace
}  // namespace moldau::io
