// Journals: the journal of each of the broker's log directories. Owner: the control lane; of() may be called on any lane.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "ports/metrics.h"

namespace moldau {

class Journal;

class Journals {
 public:
  // Before the first partition is added. `file_bytes`: moldau.journal.bytes.
  void add(io::Runtime& runtime, const std::string& root, int64_t file_bytes);
  std::shared_ptr<Journal> of(std::string_view root) const;  // null: it has none
  // They are used only while every registered broker could replay one. Until then, a broker may well go back to its old release.
  void apply(const ClusterImage& image) const;
  void stop(std::string_view root) const;
  void add_metrics(metrics::Registry& registry) const;

 private:
  std::map<std::string, std::shared_ptr<Journal>, std::less<>> by_root_;
};

}  // namespace moldau
