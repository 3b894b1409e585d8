#include "sim/sim_names.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/crc32c.h"
#include "sim/sim_file.h"

namespace moldau::sim {
namespace {

// Journals commit on their own from time to time; this also bounds what a never synced directory costs.
constexpr size_t kMostPendingNames = 8192;

std::vector<std::string> split(const std::string& path) {
  std::vector<std::string> parts;
  for (size_t at = 0; at < path.size();) {
    const size_t slash = std::min(path.find('/', at), path.size());
    std::string part = path.substr(at, slash - at);
    if (part == "..") {
      if (!parts.empty()) parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(std::move(part));
    }
    at = slash + 1;
  }
  return parts;
}

void add_file_paths(const SimInode& node, const std::string& path, std::vector<std::string>& paths) {
  if (!node.is_directory()) paths.push_back(path);
  for (const auto& [name, child] : node.entries) add_file_paths(*child, (path + "/").append(name), paths);
}

}  // namespace

std::shared_ptr<SimInode> find_node(const std::shared_ptr<SimInode>& root, const std::string& path) {
  std::shared_ptr<SimInode> node = root;
  for (const std::string& part : split(path)) {
    const auto entry = node->entries.find(part);
    if (entry == node->entries.end()) return nullptr;
    node = entry->second;
  }
  return node;
}

io::IoResult<NamePlace> place_of(const std::shared_ptr<SimInode>& root, const std::string& path) {
  std::vector<std::string> parts = split(path);
  if (parts.empty())
    return std::unexpected(io::IoError{io::IoError::Kind::kDenied, path + ": is the root directory"});
  std::shared_ptr<SimInode> directory = root;
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    const auto entry = directory->entries.find(parts[i]);
    if (entry == directory->entries.end() || !entry->second->is_directory())
      return disk_error(io::IoError::Kind::kNotFound, path);
    directory = entry->second;
  }
  return NamePlace{std::move(directory), std::move(parts.back())};
}

void each_node(const std::shared_ptr<SimInode>& root, const std::function<void(SimInode&)>& visit) {
  std::set<uint64_t> seen;
  std::vector<std::shared_ptr<SimInode>> todo{root};
  while (!todo.empty()) {
    const auto node = std::move(todo.back());
    todo.pop_back();
    if (!seen.insert(node->id()).second) continue;
    visit(*node);
    for (const auto& [name, child] : node->entries) todo.push_back(child);
  }
}

std::string tree_listing(const std::shared_ptr<SimInode>& root) {
  std::string out;
  const auto walk = [&](const auto& self, const SimInode& node, const std::string& path) -> void {
    for (const auto& [name, child] : node.entries) {
      const std::string full = (path + "/").append(name);
      out +=
          child->is_directory() ? full + "/\n" : full + " " + std::to_string(child->content().size()) + "\n";
      self(self, *child, full);
    }
  };
  walk(walk, *root, "");
  return out;
}

uint64_t tree_digest(const std::shared_ptr<SimInode>& root) {
  uint64_t hash = fold(0, tree_listing(root));
  each_node(root, [&](SimInode& node) {
    std::vector<uint8_t> page(kPageBytes);
    node.content().each_page(0, [&](int64_t position) {
      const Bytes bytes = Bytes(page).first(node.content().read(position, page));
      hash = fold(hash, static_cast<uint64_t>(position) << 32 | crc32c(bytes));
    });
  });
  return hash;
}

void NameChange::apply(bool durable) const {
  const auto view = [&](const NamePlace& place) -> SimInode::Entries& {
    return durable ? place.directory->durable_entries : place.directory->entries;
  };
  if (from.directory) {
    const auto entry = view(from).find(from.name);
    if (entry != view(from).end() && entry->second == node) view(from).erase(entry);
    if (!durable) node->set_linked(false);
  }
  if (to.directory) {
    auto& entry = view(to)[to.name];
    if (entry && !durable) entry->set_linked(false);
    entry = node;
    if (!durable) entry->set_linked(true);
  }
}

void PendingNames::change(NameChange change) {
  change.apply(false);
  names_.push_back(std::move(change));
  if (names_.size() > kMostPendingNames) {
    const auto half = names_.begin() + static_cast<ptrdiff_t>(names_.size() / 2);
    std::for_each(names_.begin(), half, [&](const NameChange& oldest) { oldest.apply(true); });
    names_.erase(names_.begin(), half);
  }
}

// The changes whose home is the directory become durable, and with each the earlier ones that touched a name
// of its.
void PendingNames::commit(const SimInode* directory) {
  std::set<std::pair<uint64_t, std::string>> touched;
  std::vector<bool> commits(names_.size());
  const auto each_place = [](const NameChange& change, auto f) {
    for (const NamePlace* place : {&change.from, &change.to}) {
      if (place->directory) f(std::pair{place->directory->id(), place->name});
    }
  };
  for (size_t i = names_.size(); i-- > 0;) {
    const NameChange& change = names_[i];
    const SimInode* home = (change.to.directory ? change.to : change.from).directory.get();
    bool chosen = home == directory;
    each_place(change, [&](const auto& place) { chosen = chosen || touched.contains(place); });
    if (!chosen) continue;
    commits[i] = true;
    each_place(change, [&](const auto& place) { touched.insert(place); });
  }
  size_t kept = 0;
  for (size_t i = 0; i < names_.size(); ++i) {
    if (commits[i])
      names_[i].apply(true);
    else if (kept++ != i)
      names_[kept - 1] = std::move(names_[i]);
  }
  names_.resize(kept);
}

// Half of the crashes lose or keep all names, a quarter cut the history, a quarter drop any; whatever touches
// a name that a dropped change had touched is dropped too (D3).
void PendingNames::lose(Loss loss, Prng& prng) {
  const uint64_t kind = loss == Loss::kEverything ? 0 : loss == Loss::kNothing ? 1 : prng.below(4);
  const size_t cut = kind == 0 ? 0 : kind == 2 ? prng.below(names_.size() + 1) : names_.size();
  std::set<std::pair<uint64_t, std::string>> dropped;
  for (size_t i = 0; i < names_.size(); ++i) {
    const NameChange& change = names_[i];
    bool drop = i >= cut || (kind == 3 && prng.chance(50));
    for (const NamePlace* place : {&change.from, &change.to}) {
      if (place->directory && dropped.contains({place->directory->id(), place->name})) drop = true;
    }
    if (!drop) {
      change.apply(true);
      continue;
    }
    for (const NamePlace* place : {&change.from, &change.to}) {
      if (place->directory) dropped.emplace(place->directory->id(), place->name);
    }
  }
  names_.clear();
}

const PagedBytes* file_content(const std::shared_ptr<SimInode>& root, const std::string& path) {
  const auto node = find_node(root, path);
  return node && !node->is_directory() ? &node->content() : nullptr;
}

std::vector<std::string> file_paths_below(const std::shared_ptr<SimInode>& root,
                                          const std::string& directory) {
  std::vector<std::string> paths;
  if (const auto node = find_node(root, directory)) add_file_paths(*node, directory, paths);
  return paths;
}

}  // namespace moldau::sim
