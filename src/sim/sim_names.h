// The names of a simulated disk: finding them, and the changes that are not durable yet (D3 of sim_file_system.h).
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/file_system.h"
#include "sim/prng.h"
#include "sim/sim_inode.h"

namespace moldau::sim {

struct NamePlace {
  std::shared_ptr<SimInode> directory;
  std::string name;
};

// These see the tree as processes do.
std::shared_ptr<SimInode> find_node(const std::shared_ptr<SimInode>& root, const std::string& path);
// kNotFound if the parent is not there.
io::IoResult<NamePlace> place_of(const std::shared_ptr<SimInode>& root, const std::string& path);
void each_node(const std::shared_ptr<SimInode>& root, const std::function<void(SimInode&)>& visit);
std::string tree_listing(const std::shared_ptr<SimInode>& root);
uint64_t tree_digest(const std::shared_ptr<SimInode>& root);
const PagedBytes* file_content(const std::shared_ptr<SimInode>& root, const std::string& path);
std::vector<std::string> file_paths_below(const std::shared_ptr<SimInode>& root,
                                          const std::string& directory);

struct NameChange {
  std::shared_ptr<SimInode> node;
  NamePlace from;  // no directory: created
  NamePlace to;    // no directory: removed
  void apply(bool durable) const;
};

class PendingNames {
 public:
  void change(NameChange change);
  void commit(const SimInode* directory);
  void lose(Loss loss, Prng& prng);
  std::vector<NameChange>& all() { return names_; }  // oldest first
  const std::vector<NameChange>& all() const { return names_; }

 private:
  std::vector<NameChange> names_;
};

}  // namespace moldau::sim
