// Keeps a sole voter from beginning a new cluster below a mount point whose disk is not mounted.
//
// Nothing on that disk can tell, so each start notes its directory's mount point in the user's state directory.
#pragma once
#include "server/options/node_options.h"

namespace moldau::cmd {

// The error names the mount point, and the note to delete if the disk is gone for good.
Status check_disk_is_mounted(const server::NodeOptions& options);

// Call it once the directory exists. Without a writable state directory, it notes nothing.
void note_mount_point(const server::NodeOptions& options);

}  // namespace moldau::cmd
