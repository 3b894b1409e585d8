// The imports that clients do not register: google/protobuf, google/type and confluent.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace google::protobuf {
class FileDescriptor;
}  // namespace google::protobuf

namespace moldau::registry::proto {

namespace pb = google::protobuf;

inline constexpr std::string_view kConfluentOptionsFile = "confluent/meta.proto";
// The standard options that are newer than libprotobuf, as if they were custom ones.
inline constexpr std::string_view kRecentOptionsFile = "moldau/options.proto";
inline constexpr std::string_view kRecentOptionsPrefix = "moldau.";

// A file that is compiled into libprotobuf, by its path or by the full name of its first message. Null if there is none.
const pb::FileDescriptor* well_known_file(std::string_view name);
// The text of one of the other standard files.
std::optional<std::string> standard_file_text(std::string_view path);

}  // namespace moldau::registry::proto
