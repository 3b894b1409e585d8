// RecordBuffer: metadata records as their log has them (protocol/frame.h), one behind the other in one block.
// A record that can't be encoded is kept as an empty one, also in copies. Call check_encoded() before writing.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "protocol/message.h"

namespace moldau {

inline constexpr size_t kMaxRecordStringBytes = 32767;

class RecordBuffer {
 public:
  template <class Record>
  void add(const Record& record, int16_t version) {
    add(Record::kInfo, &record, version);
  }
  void add_framed(Bytes record);  // as another buffer or a log has it
  // UNKNOWN_SERVER_ERROR, as in Kafka, if a record couldn't be encoded.
  Status check_encoded() const;

  size_t size() const { return ends_.size(); }
  bool empty() const { return ends_.empty(); }
  size_t bytes() const { return bytes_.size(); }
  Bytes operator[](size_t i) const {
    const size_t begin = i ? ends_[i - 1] : 0;
    return as_bytes(bytes_).subspan(begin, ends_[i] - begin);
  }
  void clear() { bytes_.clear(), ends_.clear(); }

 private:
  void add(const protocol::MessageInfo& info, const void* record, int16_t version);

  std::string bytes_;
  std::vector<size_t> ends_;
};

}  // namespace moldau
