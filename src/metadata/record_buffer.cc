#include "metadata/record_buffer.h"

#include "base/assert.h"
#include "protocol/frame.h"

namespace moldau {

void RecordBuffer::add(const protocol::MessageInfo& info, const void* record, int16_t version) {
  ASSERT(info.versions.contains(version), "a record version that the schema doesn't have");
  protocol::Encoder out;
  protocol::encode_framed(info, record, version, out);
  add_framed(out.ok() ? out.view() : Bytes());
}

void RecordBuffer::add_framed(Bytes record) {
  bytes_.append(as_text(record));
  ends_.push_back(bytes_.size());
}

Status RecordBuffer::check_encoded() const {
  for (size_t i = 0; i < size(); ++i)
    if ((*this)[i].empty())
      return fail(ErrorCode::kUnknownServerError,
                  "a metadata record can't be encoded: it has a string of more than " +
                      std::to_string(kMaxRecordStringBytes) + " bytes");
  return {};
}

}  // namespace moldau
