// LocalProtos: the messages of .proto files on this machine. It keeps their names, and reads a file again when one is used.
#pragma once
#include <string>
#include <vector>

#include "formats/codec/codec.h"

namespace moldau::registry {

class LocalProtos {
 public:
  // Each path is a file, or a directory that is searched for *.proto. Imports are looked up in `import_dirs`, then in those
  // directories and in those of the files. An invalid file in a directory only adds a warning.
  static Result<LocalProtos> scan(const std::vector<std::string>& paths, std::vector<std::string> import_dirs,
                                  std::vector<std::string>& warnings);

  std::vector<std::string> messages() const;  // sorted
  bool has_message(const std::string& full_name) const;
  // The package may be left out of a name that is unique without it.
  Result<SchemaSource> source_of(const std::string& message) const;

 private:
  struct File {
    std::string path, import_name;
    std::vector<std::string> messages;
  };

  Status add_file(const std::string& path, const std::string& import_name);
  Status add_directory(const std::string& directory, std::vector<std::string>& warnings);
  Result<std::string> full_name(const std::string& message) const;
  Result<const File*> file_of(const std::string& name) const;
  Result<std::string> read_import(const std::string& name) const;

  std::vector<File> files_;
  std::vector<std::string> import_dirs_;
};

}  // namespace moldau::registry
