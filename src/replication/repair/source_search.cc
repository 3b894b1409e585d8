#include "replication/repair/source_search.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace moldau {

SourceSearch::SourceSearch(Offset offset, std::vector<RepairSource> sources, BrokerId preferred)
    : offset_(offset), untried_(std::move(sources)) {
  for (const RepairSource& source : untried_)
    if (!source.reachable) waiting_for_.push_back(source.id);
  std::erase_if(untried_, [](const RepairSource& source) { return !source.reachable; });
  std::ranges::sort(untried_, {}, [&](const RepairSource& source) {
    return std::make_tuple(source.id != preferred, !source.in_sync, !source.serves_repairs, source.id.value);
  });
}

const RepairSource* SourceSearch::source() const {
  return untried_.empty() ? nullptr : &untried_.front();
}

void SourceSearch::on_unavailable() {
  waiting_for_.push_back(untried_.front().id);
  advance();
}

void SourceSearch::on_no_copy(Offset intact_from) {
  if (intact_from > offset_) resume_at_ = std::min(resume_at_.value_or(intact_from), intact_from);
  advance();
}

void SourceSearch::on_copy_with_gaps() {
  with_gaps_.push_back(untried_.front());
  advance();
}

void SourceSearch::advance() {
  untried_.erase(untried_.begin());
  if (!untried_.empty() || last_resort_ || !waiting_for_.empty()) return;  // RecordsBeforeGaps
  last_resort_ = true;
  untried_ = std::exchange(with_gaps_, {});
}

}  // namespace moldau
