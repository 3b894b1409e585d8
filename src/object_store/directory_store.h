// An ObjectStore in a directory, which Kafka brokers with Aiven's FileSystemStorage may share.
#pragma once
#include "io/runtime.h"
#include "ports/object_store.h"

namespace moldau::object_store {

struct DirectoryOptions {
  std::string root;
  // A file on a local disk, which records across restarts that the root is in use. May be empty.
  std::string witness{};
};

// All file calls run in `pool`.
std::unique_ptr<ports::ObjectStore> make_directory_store(io::Runtime& runtime, io::Lane& lane,
                                                         io::BlockingPool& pool, DirectoryOptions options);

}  // namespace moldau::object_store
