#include "console/api/records/record_page.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "record/batch_builder.h"
#include "record/record_reader.h"

namespace moldau::console {
namespace {

using Keep = RecordPage::Keep;

RecordView page_record(int64_t offset, WallMs timestamp, std::string_view value = "v") {
  RecordView record;
  record.offset = Offset(offset);
  record.timestamp = timestamp;
  record.value = as_bytes(value);
  return record;
}

json::Array records_of_page(RecordPage& page) {
  Warnings warnings;
  return page.take_records(warnings);
}

std::string page_places(RecordPage& page) {
  std::string places;
  for (const json::Value& record : records_of_page(page))
    places += json::serialize(record.at("partition")) + ":" + json::serialize(record.at("offset")) + " ";
  return places;
}

json::Object shown_value(std::string_view value) {
  RecordPage page(Keep::kOldest, 1);
  page.offer(0, page_record(0, 0, value));
  return records_of_page(page).at(0).at("value").as_object();
}

TEST(RecordPageTest, MergesByTimeAndKeepsEachPartitionsOrder) {
  RecordPage page(Keep::kOldest, 4);
  for (const auto& [offset, time] : {std::pair(0, 10), {1, 30}, {2, 5}, {3, 40}})
    page.offer(0, page_record(offset, time));
  page.offer(1, page_record(0, 20));
  page.offer(1, page_record(1, 50));
  EXPECT_EQ(page.first_dropped(0), 3);
  EXPECT_EQ(page.first_dropped(1), 1);
  EXPECT_EQ(page_places(page), "0:0 1:0 0:1 0:2 ");
}

TEST(RecordPageTest, PartitionsWithEqualTimestampsTakeTurns) {
  RecordPage page(Keep::kOldest, 4);
  for (const int32_t partition : {0, 1})
    for (int64_t offset = 0; offset < 10; ++offset) page.offer(partition, page_record(offset, 7));
  EXPECT_EQ(page_places(page), "0:0 1:0 0:1 1:1 ");
}

TEST(RecordPageTest, KeepsTheNewest) {
  RecordPage page(Keep::kNewest, 2);
  for (int64_t offset = 0; offset < 3; ++offset) page.offer(0, page_record(offset, 10 * offset));
  page.offer(1, page_record(0, 15));
  EXPECT_TRUE(page.excludes(14));
  EXPECT_FALSE(page.excludes(15));
  EXPECT_EQ(page_places(page), "1:0 0:2 ");
}

TEST(RecordPageTest, CountsEscapesAndAdmitsNoSmallRecordAfterADroppedOne) {
  RecordPage page(Keep::kOldest, 500);
  const std::string zeros(kMaxDataBytes, '\0');
  for (int64_t offset = 0; offset < 20; ++offset) page.offer(0, page_record(offset, offset, zeros));
  page.offer(0, page_record(20, 20));
  const json::Array records = records_of_page(page);
  EXPECT_EQ(page.first_dropped(0), std::ssize(records));
  EXPECT_LE(json::serialize(records).size(), kMaxPageBytes);
}

TEST(RecordPageTest, TruncatesTextAtACharacterAndBytesAnywhere) {
  const std::string start(kMaxDataBytes - 2, 'a');
  EXPECT_EQ(shown_value(start + "€"),
            (json::Object{{"text", start}, {"size", kMaxDataBytes + 1}, {"truncated", true}}));
  EXPECT_FALSE(shown_value(start + "é").contains("truncated"));
  EXPECT_EQ(shown_value("\xff"), (json::Object{{"base64", "/w=="}, {"size", 1}}));
  const json::Object bytes = shown_value(std::string(kMaxDataBytes + 1, '\x80'));
  EXPECT_EQ(bytes.at("base64").as_string().size(), (kMaxDataBytes + 2) / 3 * 4);
  EXPECT_TRUE(bytes.contains("truncated"));
}

TEST(RecordPageTest, ShowsAndFiltersTheDecodedTextOrElseTheBytes) {
  const auto decode = [](const RecordView& record, registry::Part part) -> registry::Decoding {
    if (part == registry::Part::kKey) return {};
    if (as_text(*record.value) == "bad") return invalid_request("no such schema");
    return std::optional(registry::Decoded{R"({"city":"Brno"})", "avro", 7});
  };
  const RecordPresentation presentation{decode, 8};
  EXPECT_TRUE(record_contains(page_record(0, 0, "raw"), client::TextSearch("brno"), presentation));
  EXPECT_FALSE(record_contains(page_record(0, 0, "raw"), client::TextSearch("raw"), presentation));
  EXPECT_TRUE(record_contains(page_record(0, 0, "bad"), client::TextSearch("bad"), presentation));
  RecordPage page(Keep::kOldest, 2, presentation);
  page.offer(0, page_record(0, 0, "raw"));
  page.offer(0, page_record(1, 0, "bad"));
  const json::Array records = records_of_page(page);
  EXPECT_EQ(
      records.at(0).at("value").at("decoded").as_object(),
      (json::Object{{"json", R"({"city":)"}, {"format", "avro"}, {"schema_id", 7}, {"truncated", true}}));
  EXPECT_EQ(records.at(1).at("value").as_object(),
            (json::Object{{"text", "bad"}, {"size", 3}, {"decode_error", "no such schema"}}));
}

TEST(RecordPageTest, BoundsTheHeadersButFiltersByAll) {
  const std::string large(kMaxDataBytes, '\0');
  std::vector<HeaderView> headers(kMaxShownHeaders, {large, as_bytes(large)});
  headers.push_back({"Last", std::nullopt});
  BatchBuilder builder({});
  builder.add(0, as_bytes(large), as_bytes(large), headers);
  const std::string batch = builder.build();
  RecordPage page(Keep::kOldest, 1);
  RecordReader().for_each_stored(as_bytes(batch), [&](const RecordView& record) {
    EXPECT_TRUE(record_contains(record, client::TextSearch("last")));
    EXPECT_FALSE(record_contains(record, client::TextSearch("first")));
    page.offer(0, record);
    return Visit::kNext;
  });
  Warnings warnings;
  const json::Array records = page.take_records(warnings);
  EXPECT_EQ(records.at(0).at("headers").as_array().size(), kMaxShownHeaders);
  EXPECT_LE(json::serialize(records).size(), kMaxPageBytes);
  EXPECT_EQ(warnings.to_json().size(), 1u);
}

}  // namespace
}  // namespace moldau::console
