#include "server/applied_metadata.h"

#include <fmt/format.h>

#include "config/value.h"
#include "log/node_state/node_state.h"

namespace moldau::server {
namespace {

bool has_only_metadata_copy(const NodeOptions& options, const Storage& storage) {
  const VoterSet& voters = storage.raft->voter_history().voters();
  return voters.size() == 1 && voters.find(options.node_id);
}

}  // namespace

Status check_applied_metadata(const NodeOptions& options, const Storage& storage) {
  const Offset end = storage.raft->next_offset();
  if (!has_only_metadata_copy(options, storage)) return {};
  for (const auto& directory : storage.directories) {
    const auto text =
        NodeState(directory->files(), directory->root()).read(NodeState::Section::kAppliedMetadata);
    if (!text || directory->found().empty()) continue;
    const int64_t applied = config::parse_integer(*text).value_or(0);
    if (applied > end.value)
      return invalid_config(fmt::format(
          "the metadata log in {} ends at offset {}, but {} has seen it at offset {}, and no other voter has "
          "a copy. Mount the current disk. If that is lost, run moldau quorum recover, which keeps the newer "
          "topics (docs/runbooks/lost-quorum.md)",
          options.metadata_log_dir, end.value, directory->root(), applied));
  }
  return {};
}

void AppliedMetadata::on_image(const ImageChange& change, const DataDirectories& directories) {
  const bool is_first = end_ == Offset(0);
  if ((!is_first && change.delta->empty()) || !has_only_metadata_copy(options_, storage_)) return;
  end_ = change.image->end().offset;
  for (size_t root = 0; root < directories.roots(); ++root)
    if (directories.root(root).root() != options_.metadata_log_dir) write(directories, root);
}

// A write that fails or is lost leaves an earlier offset, which refuses no start.
void AppliedMetadata::write(const DataDirectories& directories, size_t root) {
  if (directories.failed(root) || !writing_.insert(root).second) return;
  const LogDirectory& directory = directories.root(root);
  directories.pool(root).call(
      lane_,
      [state = NodeState(directory.files(), directory.root()), end = end_] {
        (void)state.set_applied_metadata(fmt::format("{}\n", end.value));
        return end;
      },
      lifetime_.guard([this, &directories, root](Offset written) {
        writing_.erase(root);
        if (written != end_) write(directories, root);
      }));
}

}  // namespace moldau::server
