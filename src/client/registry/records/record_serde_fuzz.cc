// The input is a record's key, its value and the registry's response to every request.
#include "base/assert.h"
#include "base/reader.h"
#include "base/utf8.h"
#include "client/registry/records/record_serde.h"
#include "client/registry/records/wire_format.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace moldau;
  using namespace moldau::registry;
  Reader in(Bytes{data, size});
  RecordView record;
  record.key = in.bytes(in.u8());
  record.value = in.bytes(in.u8());
  if (!in.ok()) return 0;
  http::Response response{.body = std::string(in.text(in.remaining()))};
  const auto connect = [&](const Settings&) -> Connection { return [&](const auto&) { return response; }; };
  RecordSerde serde({.urls = {http::Url()}}, {}, connect, [] { return Instant(); });
  for (const char* topic :
       {"t", "__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"})
    for (const Part part : {Part::kKey, Part::kValue})
      if (const Decoding decoding = serde.decode(topic, record, part, {}); decoding && *decoding)
        ASSERT(is_utf8((*decoding)->json));
  ASSERT(bare_protobuf(*record.value).size() <= record.value->size());
  return 0;
}
