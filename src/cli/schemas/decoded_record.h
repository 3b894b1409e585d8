// DecodedRecord: a record whose key and value are JSON, as far as they could be decoded.
#pragma once
#include "client/text_search.h"
#include "formats/serde/serde.h"

namespace moldau::cli {

struct DecodedRecord {
  const RecordView& original;
  registry::Decoding key, value;

  // With the JSON in place of the decoded bytes. It points into this object.
  RecordView view() const;
  // As client::record_json. A decoded value is any JSON value, and has value_schema beside it. One that cannot be decoded is
  // value_base64, with value_error. Likewise the key.
  std::string json(std::string_view topic, int32_t partition) const;
  // Whether the key, the value or a header contains the text.
  bool contains(const client::TextSearch& search) const;
};

}  // namespace moldau::cli
