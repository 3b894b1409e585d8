#include "coordinator/group/lag/streams_text.h"

#include <map>

#include "base/metrics/prometheus_text.h"
#include "coordinator/group/streams/streams_group.h"

namespace moldau {

std::string streams_text(const std::vector<GroupSample>& groups) {
  std::map<std::string_view, int64_t> by_state;
  int64_t active = 0, standby = 0;
  for (const GroupSample& group : groups) {
    if (!group.streams) continue;
    ++by_state[group.streams->state];
    active += group.streams->active_tasks;
    standby += group.streams->standby_tasks;
  }
  metrics::PrometheusText out(1 << 10);
  out.family("moldau_streams_groups", "gauge", "Streams groups that this broker coordinates");
  for (const std::string_view state : streams::kStateNames)
    out.sample().label("state", state).value(by_state[state]);
  out.family("moldau_streams_tasks", "gauge", "Tasks that are assigned to the members of these groups");
  out.sample().label("role", "active").value(active);
  out.sample().label("role", "standby").value(standby);
  return out.take();
}

}  // namespace moldau
