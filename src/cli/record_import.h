// RecordImport: fits the records that `moldau produce --input json` reads to the topic that gets them.
#pragma once
#include <map>
#include <optional>

#include "cli/session.h"
#include "client/record_text.h"

namespace moldau::cli {

class RecordImport {
 public:
  RecordImport(Session& session, std::string topic, int32_t partitions)
      : session_(session), topic_(std::move(topic)), partitions_(partitions) {}

  // Drops a partition that the record had in a topic with another number of them. Refuses a record that retention would delete.
  Status fit(RecordToSend& record);

 private:
  bool has_other_namesake();
  bool has_as_many_partitions(const std::string& source);
  int64_t retention_ms();  // negative: none

  Session& session_;
  const std::string topic_;
  const int32_t partitions_;
  std::map<std::string, bool> sources_;
  std::optional<int64_t> retention_ms_;
};

}  // namespace moldau::cli
