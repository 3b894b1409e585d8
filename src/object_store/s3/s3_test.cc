#include <gtest/gtest.h>

#include <fstream>

#include "object_store/s3/ranges.h"
#include "object_store/s3/signing.h"
#include "object_store/s3/timestamp.h"
#include "object_store/s3/xml.h"

namespace moldau::s3 {
namespace {

constexpr WallMs kLeapDay = 1835406245000;

// testdata/make_signatures.py made the file with botocore 1.43.11.
TEST(S3Signing, MatchesBotocore) {
  ContentMd5 md5;
  for (const char* part : {"a", "bc"}) md5.add(as_bytes(part));
  const std::vector<Request> requests{
      {"GET", "t-a_b/0/1.log", {}, {{"range", "bytes=0-9"}}},
      {"DELETE", "a b//ü+%&=?#*~/../x"},
      {"GET", "", {{"prefix", "a b/ü"}, {"list-type", "2"}, {"continuation-token", "a+b/c=="}}},
      {"POST", "k", {{"uploads", ""}}, {{"x-amz-storage-class", "STANDARD_IA"}}},
      {"PUT", "k", {{"partNumber", "1"}, {"uploadId", "u/+"}}, {{"content-md5", md5.finish().value()}}},
      {"POST", "k", {{"uploadId", "u"}}, {}, "<a/>"}};
  std::ifstream expected(MOLDAU_TESTDATA "/signatures.txt");
  for (const Bucket& bucket :
       {Bucket{"127.0.0.1:9000", "/b", "eu-west-1"}, Bucket{"b.localhost", "", "eu-west-1"}})
    for (const Request& request : requests) {
      const auto result =
          sign(request, bucket, {"id", "se/cret+", bucket.path.empty() ? "to/ken+=" : ""}, kLeapDay);
      std::string line;
      std::getline(expected, line);
      EXPECT_EQ(result.target + " " + result.headers.back().value, line);
    }
}

TEST(S3Timestamp, ReadsFractionsAndOffsets) {
  for (const char* text : {"2028-02-29T03:04:05Z", "2028-02-29T03:04:05.678Z", "2028-02-28T23:34:05-03:30"})
    EXPECT_EQ(parse_timestamp(text), kLeapDay) << text;
  for (const char* text : {"", "2028-02-29", "2028-02-29T03:04:05", "2028-02-29T03:04:05+1"})
    EXPECT_FALSE(parse_timestamp(text)) << text;
}

TEST(S3Xml, AnIncompleteListingIsNeverTheLastPage) {
  const std::string body =
      "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a&amp;b</Key><Size>5000000000</Size>"
      "<LastModified>2028-02-29T03:04:05.000Z</LastModified></Contents></ListBucketResult>";
  const auto entry = parse_objects(body).value().entries.at(0);
  EXPECT_EQ(entry.key, "a&b");
  EXPECT_EQ(entry.size, 5'000'000'000);
  EXPECT_EQ(entry.time_ms, kLeapDay);
  for (size_t size = 0; size < body.size(); ++size) EXPECT_FALSE(parse_objects(body.substr(0, size))) << size;
  EXPECT_FALSE(parse_objects("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
}

TEST(S3Xml, SkipsTheBlanksThatKeepACompletionAlive) {
  EXPECT_EQ(xml_text("  <?xml version='1.0'?>\n  <Error><Code>SlowDown</Code></Error>", "Error/Code"),
            "SlowDown");
}

TEST(S3Ranges, PartsStayWithinAmazonsLimits) {
  constexpr int64_t kPart = 5 << 20;
  EXPECT_EQ(part_size(kPart * kMaxParts, kPart), kPart);
  EXPECT_EQ(part_size(kPart * kMaxParts + 1, kPart), kPart + 1);
  EXPECT_EQ(part_size(1, INT64_MAX), kMaxPartBytes);
}

TEST(S3Ranges, AcceptsOnlyTheRequestedRange) {
  const auto partial = [](const char* range) {
    return check_range({206, "", "", {{"content-range", range}}}, 2, 6);
  };
  EXPECT_EQ(partial("bytes 2-5/10"), 10);
  EXPECT_EQ(partial("bytes 2-3/4"), 4);
  for (const char* range : {"", "bytes 0-3/10", "bytes 2-4/10", "bytes 2-5/*"})
    EXPECT_FALSE(partial(range)) << range;
  const http::Response whole{200, "", "", {{"content-length", "4"}}};
  EXPECT_EQ(check_range(whole, 0, 6), 4);
  EXPECT_FALSE(check_range(whole, 2, 6));
}

}  // namespace
}  // namespace moldau::s3
