// SimFileSystem: changes that are made behind the back of the process.
#include "base/assert.h"
#include "io/bad_blocks.h"
#include "sim/sim_file_system.h"

namespace moldau::sim {
namespace {

void unlink_tree(SimInode& node) {
  node.set_linked(false);
  for (const auto& [name, child] : node.entries) unlink_tree(*child);
}

std::shared_ptr<SimInode> durable_copy(const SimInode& node, const std::shared_ptr<int64_t>& used_bytes) {
  std::shared_ptr<SimInode> copy = node.copy(used_bytes);
  copy->restore(node.content());
  for (const auto& [name, child] : node.entries) copy->entries[name] = durable_copy(*child, used_bytes);
  copy->durable_entries = copy->entries;
  return copy;
}

}  // namespace

void SimFileSystem::erase(const std::string& path) {
  const Node node = find(path);
  if (!node) return;
  const Place place = place_of(root_, path).value();
  names_.change({node, place, {}});
  names_.commit(place.directory.get());
  unlink_tree(*node);
}

void SimFileSystem::overwrite(const std::string& path, PagedBytes content) {
  Node node = find(path);
  if (!node) {
    const auto place = place_of(root_, path);
    if (!place) return;
    node = make_node(false);
    names_.change({node, {}, *place});
    names_.commit(place->directory.get());
  }
  node->restore(std::move(content));
}

void SimFileSystem::make_unreadable(const std::string& path, int64_t position) {
  evict(path);
  if (const Node node = find(path)) node->bad_blocks.push_back(position - (position % io::kBadBlockBytes));
}

void SimFileSystem::evict(const std::string& path) {
  if (const Node node = find(path)) node->evicted = true;
}

void SimFileSystem::mount(const std::string& directory, const SimFileSystem& copy) {
  const Node source = copy.find(directory);
  ASSERT(source && source->is_directory(), "the copy has that directory");
  erase(directory);
  names_.change({durable_copy(*source, used_bytes_), {}, place_of(root_, directory).value()});
  // No pending change may refer to an inode whose number is now in use again.
  for (const NameChange& change : std::exchange(names_.all(), {})) change.apply(true);
  remount();
}

}  // namespace moldau::sim
