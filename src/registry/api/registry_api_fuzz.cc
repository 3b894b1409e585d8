// Any requests and any foreign records leave a registry that responds with JSON, and whose state survives compaction.
// An input is a series of steps, separated by the byte 1. A step is a method, a target and a body, separated by zero bytes; with
// the method LOG, the latter two are a record's key and value. With the method TEXT, the body is a schema of the type `target`.
// `registry_api_fuzz --write-seeds FOLDER` writes valid inputs.
#include <absl/strings/str_split.h>

#include <cstdlib>
#include <fstream>

#include "base/assert.h"
#include "registry/api/testdata/test_registry.h"

using namespace moldau;
using namespace moldau::registry;

namespace {

// With | for the zero byte and a line break for the byte 1.
constexpr std::string_view kApiSeeds[] = {
    R"(POST|/subjects/a/versions|{"schema":"\"int\"","metadata":{"properties":{"k":"v"}}}
GET|/subjects/a/metadata?key=k&value=v|
POST|/subjects/b/versions|{"schema":"\"long\"","references":[{"name":"a","subject":"a","version":-1}]}
DELETE|/subjects/b|
DELETE|/subjects/b/versions/1?permanent=true|
GET|/schemas?offset=1&limit=2|)",
    R"(PUT|/mode?force=true|{"mode":"IMPORT"}
POST|/subjects/a/versions|{"schema":"{}","schemaType":"JSON","id":7,"version":2}
PUT|/config/a|{"compatibility":"FULL","normalize":true}
PUT|/moldau/next-id|{"nextId":9})",
    R"(LOG|{"keytype":"SCHEMA","subject":"a","version":1,"seq":0}|{"id":3,"schema":"\"int\"","deleted":true}
LOG|{"keytype":"CLEAR_SUBJECT","subject":null}|{}
LOG|{"keytype":"CONFIG"}|{"compatibilityLevel":"NONE"})",
    R"(TEXT|PROTOBUF|syntax="proto3";package p;import "google/protobuf/any.proto";message M{map<int32,E> m=1;enum E{Z=0;}reserved 9;}
TEXT|PROTOBUF|option java_package="x";message M{optional M o=2 [deprecated=true,(a.b)=1];oneof k{int32 a=3;}}service S{rpc C(M)returns(M);})",
    R"(TEXT|PROTOBUF|CgdkZWZhdWx0EgFhIhQKAU0SCQoBeBgBIAEoBUoECAkQCmIGcHJvdG8z)",
    R"(TEXT|AVRO|{"type":"record","name":"R","namespace":"n","fields":[{"name":"a","type":["null",{"type":"array","items":"R"}]}]})",
};

void check_call(TestRegistry& registry, const std::string& method, const std::string& target,
                const std::string& body) {
  const Outcome outcome = registry.call(method, target, body);
  ASSERT(outcome.status == 200 || outcome.records.empty());
  ASSERT(target.contains("/schema") || json::parse(outcome.body, 2 * kMaxSchemaDepth).has_value());
  ASSERT(outcome.records.empty() || registry.store.suspension().empty(), "its own records are readable");
}

// Each form in which the registry returns the schema can be sent to it again.
void check_text(TestRegistry& registry, const std::string& type, const std::string& text) {
  const auto request = [&](const json::Value& schema) {
    return json::serialize(json::Object{{"schemaType", type}, {"schema", schema}});
  };
  check_call(registry, "POST", "/subjects/text/versions", request(json::Value(text)));
  for (const std::string format : {"serialized", "text"}) {
    const json::Value found =
        json::parse(registry.call("GET", "/subjects/text/versions/latest?format=" + format).body,
                    2 * kMaxSchemaDepth)
            .value();
    if (const json::Value* schema = json::find(&found, "schema"))
      check_call(registry, "POST", "/subjects/text", request(*schema));
  }
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  if (*argc != 3 || std::string_view((*argv)[1]) != "--write-seeds") return 0;
  int count = 0;
  for (const std::string_view seed : kApiSeeds) {
    std::string input(seed);
    std::ranges::replace(input, '|', '\0');
    std::ranges::replace(input, '\n', '\1');
    std::ofstream(std::string((*argv)[2]) + "/seed" + std::to_string(count++)) << input;
  }
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  TestRegistry registry;
  bool has_foreign_records = false;
  for (const std::string& step :
       std::vector<std::string>(absl::StrSplit(std::string(as_text({data, size})), '\1'))) {
    const std::vector<std::string> parts = absl::StrSplit(step, absl::MaxSplits(absl::ByChar('\0'), 2));
    if (parts.size() != 3) continue;
    has_foreign_records |= parts[0] == "LOG";
    if (parts[0] == "LOG")
      registry.append({parts[1], parts[2]});
    else if (parts[0] == "TEXT")
      check_text(registry, parts[1], parts[2]);
    else
      check_call(registry, parts[0], parts[1], parts[2]);
  }
  const std::string listed = registry.call("GET", "/schemas?deleted=true").body;
  TestRegistry loaded = registry.compacted();
  ASSERT(has_foreign_records || (loaded.call("GET", "/schemas?deleted=true").body == listed &&
                                 loaded.store.highest_id() == registry.store.highest_id()));
  return 0;
}
