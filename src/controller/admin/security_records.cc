#include "controller/admin/security_records.h"

namespace moldau {

bool has_metadata_version(const ClusterImage& image, std::string_view name) {
  return &image.metadata_version() >= find_metadata_version(name);  // rows are in the order of their levels
}

}  // namespace moldau
