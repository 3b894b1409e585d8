#include "client/registry/records/record_serde.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "client/registry/records/wire_format.h"
#include "protocol/any_message.h"
#include "protocol/frame.h"

namespace moldau::registry {
namespace {

class RecordSerdeTest : public testing::Test {
 protected:
  http::ClientResult respond(const http::ClientRequest& request) {
    asked_.push_back(request.to.host + request.target);
    if (silent_hosts_.contains(request.to.host)) {
      now_ += request.timeout;
      return std::unexpected(http::ClientError{http::ClientError::Kind::kTimeout});
    }
    const auto at = bodies_.find(request.target);
    return at == bodies_.end() ? http::Response{404} : http::Response{200, "", at->second};
  }

  // The JSON, the reason, or "plain".
  std::string shown(std::string_view value, std::string_view topic = "t", std::string_view key = "") {
    RecordView record;
    record.key = as_bytes(key);
    record.value = as_bytes(value);
    const Decoding decoding = serde_.decode(topic, record, Part::kValue, options_);
    if (!decoding) return decoding.error().message;
    return *decoding ? (*decoding)->json : "plain";
  }

  std::string shown_with_id(int32_t id) { return shown(with_schema_id(id, "\x01")); }

  static std::string referring_to(std::string_view subject) {
    return fmt::format(
        R"({{"schema":"\"int\"","references":[{{"name":"{0}","subject":"{0}","version":1}}]}})", subject);
  }

  Instant now_;
  std::string silent_hosts_;
  std::map<std::string, std::string> bodies_{{"/schemas/ids/1", R"({"schema":"\"int\""})"}};
  std::vector<std::string> asked_;
  DecodeOptions options_;
  RecordSerde serde_{*read_client_settings({}, "http://a,http://b/"),
                     {},
                     [this](const Settings&) -> Connection {
                       return [this](const auto& request) { return respond(request); };
                     },
                     [this] { return now_; }};
};

TEST_F(RecordSerdeTest, LeavesOtherBytesAlone) {
  for (const std::string& value :
       {std::string(), std::string("plain text"), std::string(4, '\0'), with_schema_id(0, "abc")})
    EXPECT_EQ(shown(value), "plain");
  EXPECT_TRUE(asked_.empty());
}

TEST_F(RecordSerdeTest, CachesSchemasAndTheirAbsenceForAWhile) {
  EXPECT_EQ(shown_with_id(1), "-1");
  EXPECT_EQ(shown_with_id(2), "the schema registry has no schema 2");
  bodies_["/schemas/ids/1"] = bodies_["/schemas/ids/2"] = R"({"schema":"\"boolean\""})";
  EXPECT_EQ(shown_with_id(2), "the schema registry has no schema 2");
  now_ += kRetryAfter;
  EXPECT_EQ(shown_with_id(2), "true");
  EXPECT_EQ(shown_with_id(1), "-1");
  now_ += kCodecLifetime;
  EXPECT_EQ(shown_with_id(1), "true");
}

TEST_F(RecordSerdeTest, WaitsOnceForADeadRegistryAndKeepsItsSchemas) {
  EXPECT_EQ(shown_with_id(1), "-1");
  silent_hosts_ = "ab";
  now_ += kCodecLifetime;
  for (int32_t id = 2; id < 50; ++id)
    EXPECT_EQ(shown_with_id(id), "the schema registry http://b did not respond in time");
  EXPECT_EQ(shown_with_id(1), "-1");
  EXPECT_EQ(asked_.size(), 3u);
  silent_hosts_.clear();
  now_ += kRetryAfter;
  EXPECT_EQ(shown_with_id(2), "the schema registry has no schema 2");
}

TEST_F(RecordSerdeTest, StaysWithTheUrlThatResponds) {
  silent_hosts_ = "a";
  EXPECT_EQ(shown_with_id(1), "-1");
  shown_with_id(2);
  EXPECT_EQ(asked_, (std::vector<std::string>{"a/schemas/ids/1", "b/schemas/ids/1", "b/schemas/ids/2"}));
}

TEST_F(RecordSerdeTest, EvictsTheLeastRecentlyUsed) {
  for (size_t i = 0; i <= kMaxCachedLookups; ++i) {
    now_ += std::chrono::milliseconds(1);
    shown_with_id(1);
    shown_with_id(static_cast<int32_t>(i + 2));
  }
  options_.may_ask_registry = false;
  EXPECT_EQ(shown_with_id(1), "-1");
  EXPECT_EQ(shown_with_id(2), "its schema was not loaded in time; try again");
  EXPECT_EQ(asked_.size(), kMaxCachedLookups + 2);
}

TEST_F(RecordSerdeTest, EndsCyclesAndLongChainsOfReferences) {
  bodies_["/schemas/ids/2"] = bodies_["/subjects/self/versions/1?deleted=true"] = referring_to("self");
  EXPECT_EQ(shown_with_id(2), "-1");
  EXPECT_EQ(asked_.size(), 2u);
  bodies_["/schemas/ids/3"] = referring_to("0");
  for (size_t i = 0; i < kMaxSchemaReferences; ++i)
    bodies_[fmt::format("/subjects/{}/versions/1?deleted=true", i)] = referring_to(std::to_string(i + 1));
  EXPECT_EQ(shown_with_id(3), "schema 3 has more than 200 references");
}

TEST_F(RecordSerdeTest, ChecksTheSubjectsOfACachedSchemaToo) {
  EXPECT_EQ(shown_with_id(1), "-1");
  bodies_["/schemas/ids/1/versions?deleted=true"] =
      R"([{"subject":"a","version":1},{"subject":"b","version":4}])";
  options_.check_subjects = [](std::span<const std::string> names) -> Status {
    return invalid_request(fmt::format("not {}", fmt::join(names, " or ")));
  };
  EXPECT_EQ(shown_with_id(1), "not a or b");
}

TEST_F(RecordSerdeTest, EscapesSubjects) {
  bodies_["/subjects/a%2Fb%20c%2B%3F%0A/versions/latest"] = R"({"id":1,"schema":"\"int\""})";
  EXPECT_EQ(serde_.encode({.subject = "a/b c+?\n"}, "-1").value().bytes, with_schema_id(1, "\x01"));
  for (const char* subject : {".", "..", "a/../../config", ":.other:a"})
    EXPECT_FALSE(serde_.resolve({.subject = subject}));
  EXPECT_EQ(asked_.size(), 2u);
}

TEST_F(RecordSerdeTest, DecodesEachInternalRecordTypeInExactlyOneTopic) {
  using enum protocol::MessageKind;
  for (const protocol::MessageInfo* info : protocol::all_messages()) {
    if (info->kind != kCoordinatorValue && info->kind != kRemoteLogRecord) continue;
    protocol::Encoder out;
    protocol::encode_framed(*info, protocol::AnyMessage(*info).get(), info->versions.last, out);
    const protocol::Encoded value = out.take();
    const std::string key{'\0', static_cast<char>(info->key)};
    int topics = 0;
    for (const char* topic :
         {"__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"})
      topics +=
          shown(as_text(value.bytes), topic, key).starts_with(fmt::format(R"({{"type":"{}")", info->name));
    EXPECT_EQ(topics, 1) << info->name;
  }
  EXPECT_EQ(shown("x", "__consumer_offsets"), "the key has no record type");
  EXPECT_EQ(shown("x", "__consumer_offsets", "\x01\x01"), "__consumer_offsets has no record type 257");
}

}  // namespace
}  // namespace moldau::registry
