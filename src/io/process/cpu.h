// The cores that this process may use.
#pragma once
#include <string>
#include <vector>

namespace moldau::io {

// The cores that the process was given when it started.
const std::vector<int>& allowed_cpus();
// How many lanes make sense: one a core, not more than the CPU quota.
int useful_lanes();
void pin_to(int cpu);
void use_every_cpu();
// From Linux 6.12 on, threads that wake up then preempt this one. It keeps its share of the CPU. New threads do not inherit this.
void lengthen_time_slice();
void name_thread(const std::string& name);

}  // namespace moldau::io
