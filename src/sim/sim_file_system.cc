#include "sim/sim_file_system.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/assert.h"
#include "sim/sim_file.h"

namespace moldau::sim {
namespace {

using io::IoError;
using io::IoResult;
using io::IoStatus;

}  // namespace

SimFileSystem::SimFileSystem(uint64_t seed, SimDiskOptions options)
    : options_(options),
      crash_prng_(seed, "disk crash"),
      cold_prng_(seed, "disk cache"),
      fault_prng_(seed, "disk faults"),
      root_(make_node(true)),
      session_(std::make_shared<Session>(this)) {
  constexpr int kPercents[] = {0, 0, 10, 100};
  if (options_.cold_percent == kColdBySeed) options_.cold_percent = kPercents[cold_prng_.below(4)];
}

SimFileSystem::~SimFileSystem() {
  session_->disk = nullptr;
}

int64_t SimFileSystem::calls() const {
  return std::accumulate(calls_.begin(), calls_.end(), int64_t{0});
}

// Counts the call, tells the observers and finds the fault that strikes it, if any.
IoResult<SimFileSystem::Verdict> SimFileSystem::enter(DiskCall call, const std::string& path) {
  ++calls_[static_cast<size_t>(call)];
  if (!frozen_) {
    for (const Observer& observer : observers_) observer(call, path);
  }
  if (frozen_)
    return std::unexpected(IoError{IoError::Kind::kFailed, path + ": used by a process that is gone"});
  const bool opens = call == DiskCall::kOpen || call == DiskCall::kList || call == DiskCall::kSyncDir;
  if (opens && out_of_descriptors_ && (out_of_descriptors_->empty() || !path.contains(*out_of_descriptors_)))
    return disk_failure(IoError::Kind::kTooMany, call, path);
  for (DiskFault& fault : faults_) {
    if ((fault.call && *fault.call != call) || fault.times == 0 || path.find(fault.path_part) == path.npos)
      continue;
    if (fault.skip > 0) {
      --fault.skip;
      continue;
    }
    if (fault.times != kSticky) --fault.times;
    if (fault.effect == DiskFault::Effect::kPretend) return Verdict::kPretend;
    return disk_failure(fault.error, call, path);
  }
  return Verdict::kGo;
}

SimFileSystem::Node SimFileSystem::make_node(bool is_directory) {
  return std::make_shared<SimInode>(next_inode_++, is_directory, used_bytes_);
}

// --- crashes
// -------------------------------------------------------------------------------------------------------

void SimFileSystem::end_session() {
  session_->disk = nullptr;
  session_ = std::make_shared<Session>(this);
  locked_.clear();
  detach_kept_memory();
  frozen_ = false;
}

void SimFileSystem::process_kill() {
  end_session();
}

void SimFileSystem::power_loss(Loss loss) {
  ++power_losses_;
  kept_.clear();
  unreported_write_backs_.clear();
  end_session();
  names_.lose(loss, crash_prng_);
  each_node(root_, [](SimInode& node) { node.set_linked(false); });
  each_node(root_, [&](SimInode& node) {
    node.entries = node.durable_entries;
    node.restore(node.survive(loss, crash_prng_));
    node.set_linked(true);
  });
}

std::unique_ptr<SimFileSystem> SimFileSystem::clone(uint64_t seed) const {
  auto twin = std::make_unique<SimFileSystem>(seed, options_);
  std::map<uint64_t, Node> copies;
  std::vector<const SimInode*> to_link;
  const auto copy = [&](const Node& node) -> Node {
    if (!node) return nullptr;
    Node& made = copies[node->id()];
    if (!made) {
      made = node->copy(twin->used_bytes_);
      to_link.push_back(node.get());
    }
    return made;
  };
  twin->root_ = copy(root_);
  for (const NameChange& change : names_.all()) {
    twin->names_.all().push_back({copy(change.node),
                                  {copy(change.from.directory), change.from.name},
                                  {copy(change.to.directory), change.to.name}});
  }
  while (!to_link.empty()) {
    const SimInode* original = to_link.back();
    to_link.pop_back();
    const Node made = copies.at(original->id());
    for (const auto& [name, child] : original->entries) made->entries.emplace(name, copy(child));
    for (const auto& [name, child] : original->durable_entries)
      made->durable_entries.emplace(name, copy(child));
  }
  twin->next_inode_ = next_inode_;
  return twin;
}

std::unique_ptr<SimFileSystem> SimFileSystem::after_power_loss(uint64_t seed, Loss loss) const {
  auto twin = clone(seed);
  twin->power_loss(loss);
  return twin;
}

void SimFileSystem::fail_write_back(const std::string& path) {
  const Node node = find(path);
  ASSERT(node, "fail_write_back of a file that isn't there");
  if (node->dirty()) {
    unreported_write_backs_.insert(node->id());
    ++failed_write_backs_;
  }
  node->fail_write_back();
}

void SimFileSystem::drop_cache(const std::string& path) {
  const Node node = find(path);
  ASSERT(node && !node->dirty(), "drop_cache needs a file without dirty pages");
  node->drop_cache();
}

void SimFileSystem::flip_bit(const std::string& path, int64_t position, int bit) {
  const Node node = find(path);
  ASSERT(node && position < node->content().size(), "flip_bit outside a file");
  uint8_t byte = 0;
  node->content().read(position, {&byte, 1});
  byte ^= static_cast<uint8_t>(1 << bit);
  node->corrupt(position, {&byte, 1});
}

void SimFileSystem::zero(const std::string& path, int64_t position, int64_t length) {
  const Node node = find(path);
  ASSERT(node && position + length <= node->content().size(), "zero outside a file");
  node->corrupt(position, std::vector<uint8_t>(static_cast<size_t>(length)));
}

}  // namespace moldau::sim
