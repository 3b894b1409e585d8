// RecordEncoder: encodes the keys and values of `moldau produce` that have a schema. Null stays null.
#pragma once
#include <memory>

#include "client/record_text.h"
#include "formats/serde/serde.h"

namespace moldau::cli {

class RecordEncoder {
 public:
  using Warn = std::function<void(std::string_view)>;

  RecordEncoder() = default;
  // Each choice is resolved or not set.
  RecordEncoder(std::shared_ptr<registry::Serde> serde, registry::SchemaChoice key,
                registry::SchemaChoice value, Warn warn)
      : serde_(std::move(serde)), key_(std::move(key)), value_(std::move(value)), warn_(std::move(warn)) {}

  // Each part that has a schema is JSON text.
  Status encode(client::RecordToSend& record) const;
  // Reads a line of DecodedRecord::json. key_base64 and value_base64 are not encoded.
  Result<client::RecordToSend> parse(std::string_view line) const;

 private:
  Status set(client::RecordToSend& record, registry::Part part, const registry::SchemaChoice& schema,
             std::string_view json) const;

  std::shared_ptr<registry::Serde> serde_;
  registry::SchemaChoice key_, value_;
  Warn warn_;
};

}  // namespace moldau::cli
