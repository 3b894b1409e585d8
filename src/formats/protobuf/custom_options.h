// CustomOptions: converts the options that libprotobuf does not know between their text in source code and their bytes in a
// descriptor. The library would do that only for files that it can build whole. An option without a definition keeps its form.
#pragma once
#include <google/protobuf/dynamic_message.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "formats/protobuf/file_set.h"

namespace moldau::registry::proto {

class CustomOptions {
 public:
  // `files` was built from `source`, also if that has failed. Both must outlive it.
  CustomOptions(FileSet& files, const SchemaSource& source) : files_(files), source_(source) {}

  // Moves what it can from `rest` into `options`. Equal options get equal bytes.
  void interpret(pb::Message& options, Uninterpreted& rest, const std::string& scope);
  // Each as `name = value`, with the standard ones.
  std::vector<std::string> print(const pb::Message& options, const Uninterpreted& rest);

 private:
  // The extensions of one type of options are the plain fields of a message with the same name.
  struct Extensions {
    pb::DescriptorProto holder;
    std::map<std::string, int> numbers;  // by full name
    std::map<int, std::string> names;
  };

  void load();
  void add_definitions(const std::string& text);
  void add_definition(const pb::FieldDescriptorProto& field, const std::string& scope);
  std::unique_ptr<pb::Message> read(const pb::Message& options);  // null: they cannot be read
  bool merge(const pb::UninterpretedOption& option, std::string scope, pb::Message& holder) const;

  FileSet& files_;
  const SchemaSource& source_;
  std::map<std::string, Extensions> by_type_;  // such as FieldOptions
  std::set<std::string> imports_;              // of the holders' file
  pb::DescriptorPool pool_{&files_.pool()};
  pb::DynamicMessageFactory factory_;
  bool is_loaded_ = false;
};

std::string string_literal(const std::string& text);

}  // namespace moldau::registry::proto
