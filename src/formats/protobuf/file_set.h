// FileSet: the descriptors of a Protobuf schema and of all its imports.
#pragma once
#include <google/protobuf/descriptor.pb.h>

#include <set>
#include <string>

#include "formats/codec/codec.h"
#include "formats/protobuf/linking.h"

namespace moldau::registry::proto {

class FileSet {
 public:
  // Call it once, before anything else.
  Status build(const SchemaSource& source);
  // An import that `source` lacks counts as an empty file, since it may only define options.
  Status import(const std::string& path, const SchemaSource& source);
  bool lacks(const std::string& path) const { return missing_.contains(path); }
  Declared find_type(const std::string& full_name) const;

  const pb::DescriptorPool& pool() const { return pool_; }
  const pb::FileDescriptor& root() const { return *root_; }
  // By its full name, or by its name within the root's package. Empty: the root's first message.
  Result<const pb::Descriptor*> find_message(const std::string& name) const;

 private:
  using Messages = pb::RepeatedPtrField<pb::DescriptorProto>;
  using Enums = pb::RepeatedPtrField<pb::EnumDescriptorProto>;

  Result<pb::FileDescriptorProto> load_import(const std::string& path, const SchemaSource& source);
  Status measure(const Messages& messages, const Enums& enums);
  Result<const pb::FileDescriptor*> add(const pb::FileDescriptorProto& file, const SchemaSource& source);

  pb::DescriptorPool pool_;
  const pb::FileDescriptor* root_ = nullptr;
  std::set<std::string> started_;  // the names of the files that add() was called for
  std::set<std::string> missing_;
  size_t max_width_ = 1;  // the most fields of a message or values of an enum
  size_t messages_ = 0;
};

}  // namespace moldau::registry::proto
