// What the leader's appends need of schema validation. The registry implements it. See docs/internals/registry.md.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "io/lane.h"
#include "record/payload_check.h"

namespace moldau {

enum class SubjectStrategy : uint8_t { kTopicName, kRecordName, kTopicRecordName };

// Of a topic.
struct SchemaRules {
  std::string topic;
  std::optional<SubjectStrategy> key, value;  // nothing: that part is not checked
  bool refuses = true;                        // false: invalid records are only counted
};

// Of one batch, which may take several passes. One thread at a time uses it.
class SchemaCheck : public PayloadCheck {
 public:
  struct Pass {
    bool is_too_costly = false;  // for a lane
    bool lacks_schemas = false;  // load() and another pass would get further
    int32_t invalid = 0;         // records
    int32_t unchecked = 0;       // records whose schemas the registry has not served
    std::string first_fault = {};
  };

  virtual void begin_pass(bool is_on_lane) = 0;
  virtual const Pass& pass() const = 0;
  // `done` runs on `lane`, within a few seconds.
  virtual void load(io::Lane& lane, io::Task done) = 0;
};

}  // namespace moldau
