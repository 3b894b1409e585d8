#include "config/defaults.h"

#include <gtest/gtest.h>

namespace moldau::config {
namespace {

TEST(OwnDefaults, AreValidValuesOfKnownKeys) {
  for (const OwnDefault& own : own_defaults()) {
    const Key* key = find(broker_keys(), own.key);
    if (!key) key = find(group_keys(), own.key);
    ASSERT_NE(key, nullptr) << own.key;
    EXPECT_EQ(canonical(key->type, own.value), own.value);
    EXPECT_NE(key->default_value, own.value);
  }
}

TEST(OwnDefaults, LieBelowEveryOtherPlace) {
  const Key& flush = *find(topic_keys(), "flush.messages");
  const Properties none, given{{"log.flush.interval.messages", "7"}, {"min.insync.replicas", "1"}};
  EXPECT_EQ(resource_value(flush, nullptr, {.given = none}), flush.default_value);
  EXPECT_EQ(resource_value(flush, nullptr, {.given = none, .defaults = Defaults::kMoldau}), "1");
  EXPECT_EQ(resource_value(flush, nullptr, {.given = given, .defaults = Defaults::kMoldau}), "7");
  EXPECT_EQ(topic_min_isr(nullptr, {.given = none, .defaults = Defaults::kMoldau}), kMinIsrByReplicas);
  EXPECT_EQ(topic_min_isr(nullptr, {.given = none, .defaults = Defaults::kMoldauExceptMinIsr}), 1);
  EXPECT_EQ(topic_min_isr(nullptr, {.given = given, .defaults = Defaults::kMoldau}), 1);
}

TEST(OwnDefaults, AnyGroupHasALegalDeadLetterTopicWhichCopiesNothingUnderAcls) {
  const Properties none, guarded{{"authorizer.class.name", "any"}};
  const BrokerValues values{.given = none, .defaults = Defaults::kMoldau};
  const std::string empty;
  EXPECT_EQ(group_value(kDeadLetterTopicKey, "a.b_c/d e", nullptr, values), "dlq.a.b_c-d-e");
  EXPECT_EQ(group_value(kDeadLetterTopicKey, std::string(300, 'g'), nullptr, values).size(), 249U);
  EXPECT_EQ(group_value(kDeadLetterTopicKey, "g", &empty, values), "");
  EXPECT_EQ(group_value(kDeadLetterCopyKey, "g", nullptr, values), "true");
  EXPECT_EQ(group_value(kDeadLetterCopyKey, "g", nullptr, {.given = guarded, .defaults = Defaults::kMoldau}),
            "false");
}

}  // namespace
}  // namespace moldau::config
