#include "protocol/error_response.h"

#include <gtest/gtest.h>

#include "protocol/any_message.h"
#include "protocol/api_info.h"
#include "protocol/codec.h"
#include "protocol/field_access.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::protocol {
namespace {

constexpr ErrorCode kRefusal = ErrorCode::kClusterAuthorizationFailed;
constexpr auto kRefusalCode = static_cast<int16_t>(kRefusal);
constexpr std::string_view kEchoedName = "name";
constexpr int32_t kEchoedNumber = 7;
constexpr Uuid kEchoedId{1, 2};

template <class T>
T echoed_value() {
  if constexpr (std::is_same_v<T, std::string_view>)
    return kEchoedName;
  else if constexpr (std::is_same_v<T, Uuid>)
    return kEchoedId;
  else if constexpr (std::is_integral_v<T>)
    return static_cast<T>(kEchoedNumber);
  else
    return {};
}

void set_echoed_value(const FieldInfo& field, void* at) {
  with_scalar(field.type, [&]<class T>(T* /*type*/) {
    const auto set = [&]<class Value>(const Value& value) {
      if (field.is(FieldInfo::kOptional))
        as<std::optional<Value>>(at) = value;
      else
        as<Value>(at) = value;
    };
    if (!field.is(FieldInfo::kArray)) return set(echoed_value<T>());
    if constexpr (kStandsInArray<T>) set(std::vector<T>(2, echoed_value<T>()));
  });
}

// Gives every array of the version two elements, and every name, id and number a known value.
void name_two_of_everything(const StructInfo& info, void* structure, int16_t version) {
  for (const FieldInfo& field : info.all()) {
    if (!field.versions.contains(version)) continue;
    void* at = member(structure, field);
    const bool optional = field.is(FieldInfo::kOptional);
    if (field.type != FieldType::kStruct) {
      set_echoed_value(field, at);
    } else if (field.is(FieldInfo::kArray)) {
      const ContainerOps& ops = field.structure->ops;
      auto* first = static_cast<uint8_t*>(ops.resize(optional ? ops.emplace_vector(at) : at, 2));
      for (size_t i = 0; i < 2; ++i)
        name_two_of_everything(*field.structure, first + i * field.structure->size, version);
    }
  }
}

// Checks each error code, and that each row says what it is about. Returns the number of error codes.
size_t check_error_rows(const StructInfo& info, const void* structure, int16_t version, bool is_row) {
  size_t codes = 0;
  bool has_identity = false;
  bool is_identified = false;
  for (const FieldInfo& field : info.all()) {
    if (!field.versions.contains(version)) continue;
    const void* at = member(structure, field);
    const std::string_view name = field.name;
    if (name == "errorCode" || name == "partitionErrorCode") {
      EXPECT_EQ(as<int16_t>(at), kRefusalCode) << info.name;
      ++codes;
    } else if (field.type == FieldType::kStruct && field.is(FieldInfo::kArray)) {
      const StructArray rows = struct_array(field, at);
      EXPECT_EQ(rows.count % 2, 0u) << name;
      for (size_t i = 0; i < rows.count; ++i)
        codes += check_error_rows(*field.structure, rows.first + i * field.structure->size, version, true);
    } else if (field.type != FieldType::kStruct && !field.is(FieldInfo::kArray) && name != "errorMessage") {
      has_identity = true;
      is_identified |= with_scalar(field.type, [&]<class T>(T* /*type*/) {
        if constexpr (kStandsInArray<T>)
          return field.is(FieldInfo::kOptional) ? as<std::optional<T>>(at) == echoed_value<T>()
                                                : as<T>(at) == echoed_value<T>();
        return false;
      });
    }
  }
  EXPECT_TRUE(!is_row || !has_identity || is_identified) << info.name;
  return codes;
}

TEST(ErrorResponse, ExistsForEveryApiAndVersion) {
  const Error error{kRefusal, "no"};
  for (const ApiInfo& api : all_apis()) {
    for (int16_t version = api.versions.first; version <= api.versions.last; ++version) {
      SCOPED_TRACE(std::string(api.name) + " v" + std::to_string(version));
      AnyMessage request(*api.request);
      AnyMessage response(*api.response);
      name_two_of_everything(*api.request->root, request.get(), version);
      fill_error_response(api.key, request.get(), version, error, response.get());
      Encoder out;
      encode(*api.response, response.get(), version, out);
      Decoder in(out.view());
      AnyMessage received(*api.response);
      ASSERT_TRUE(decode(*api.response, in, version, received.get()));
      const bool cannot_say = api.key == DescribeLogDirsRequest::kApiKey && version < 3;
      EXPECT_EQ(check_error_rows(*api.response->root, received.get(), version, false) == 0, cannot_say);
    }
  }
}

TEST(ErrorResponse, FetchNamesPartitionsOnlyBeforeTopicIds) {
  const FetchRequest request{.session_id = 5, .topics = {{.topic = "t", .partitions = {{.partition = 3}}}}};
  const FetchResponse by_name = error_response(request, 12, {kRefusal});
  const auto& partition = by_name.responses.at(0).partitions.at(0);
  EXPECT_EQ(by_name.session_id, 5);
  EXPECT_EQ(partition.partition_index, 3);
  EXPECT_EQ(partition.high_watermark, -1);
  EXPECT_TRUE(partition.records.has_value());
  EXPECT_TRUE(error_response(request, 13, {kRefusal}).responses.empty());
}

TEST(ErrorResponse, OffsetFetchReportsAtTheLevelOfItsVersion) {
  OffsetFetchRequest request;
  request.topics->push_back({"t", {3}});
  request.groups.push_back({.group_id = "g"});
  EXPECT_EQ(error_response(request, 1, {kRefusal}).topics.at(0).partitions.at(0).committed_offset, -1);
  EXPECT_TRUE(error_response(request, 2, {kRefusal}).topics.empty());
  EXPECT_EQ(error_response(request, 2, {kRefusal}).error_code, kRefusalCode);
  EXPECT_EQ(error_response(request, 8, {kRefusal}).groups.at(0).group_id, "g");
}

TEST(ErrorResponse, DeleteTopicsEchoesANullNameAndHasNoMessage) {
  const DeleteTopicsRequest request{.topics = {{std::nullopt, kEchoedId}}};
  const auto row = error_response(request, 6, {kRefusal, "no"}).responses.at(0);
  EXPECT_EQ(row.name, std::nullopt);
  EXPECT_EQ(row.topic_id, kEchoedId);
  EXPECT_EQ(row.error_message, std::nullopt);
}

}  // namespace
}  // namespace moldau::protocol
