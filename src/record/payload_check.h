// PayloadCheck: a topic's rule for the contents of its records. ProduceValidator calls it for each record of one batch.
#pragma once
#include "base/result.h"
#include "record/record.h"

namespace moldau {

class PayloadCheck {
 public:
  virtual ~PayloadCheck() = default;
  // An error refuses the record with its message.
  virtual Status check(const RecordView& record) = 0;
};

}  // namespace moldau
