// A store with its log, served as the shard serves it.
#pragma once
#include <map>

#include "registry/api/routes.h"

namespace moldau::registry {

class TestRegistry {
 public:
  Outcome call(std::string_view method, std::string_view target, std::string_view body = "") {
    Outcome outcome = serve_api(store, Permissions(), {method, target, body});
    for (const CoordinatorRecord& record : outcome.records) append(record);
    return outcome;
  }

  void append(const CoordinatorRecord& record) {
    store.replay(record.key, record.value, Offset(std::ssize(log)));
    log.push_back(record);
  }

  // What a new leader loads once compaction has removed all that it may, tombstones too.
  TestRegistry compacted() const {
    std::map<std::string, size_t> last;
    for (size_t i = 0; i < log.size(); ++i) last[log[i].key] = i;
    TestRegistry loaded;
    for (size_t i = 0; i < log.size(); ++i)
      if (last[log[i].key] == i && log[i].value)
        loaded.store.replay(log[i].key, log[i].value, Offset(static_cast<int64_t>(i)));
    return loaded;
  }

  Store store;
  std::vector<CoordinatorRecord> log;
};

}  // namespace moldau::registry
