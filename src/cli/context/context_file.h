// ContextFile: the named contexts of a user, as text. Pure.
//
//   current=prod
//
//   [prod]
//   bootstrap.servers=a:9092,b:9092
//   admin=a:9404,b:9404
//   command.config=/etc/moldau/admin.properties
//   schema.registry.url=https://registry:8081
//
// The lines of a section have the syntax of a Kafka properties file. An edit keeps the comments of the other sections.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::cli {

inline constexpr std::string_view kNoContext = "none";  // a reserved name that selects no context

struct Context {
  std::string name;
  std::string bootstrap_servers;
  std::string admin;            // empty: not set
  std::string command_config;   // the path of a file with client properties; empty: plain text
  std::string schema_registry;  // empty: not set
};

class ContextFile {
 public:
  // Errors are INVALID_CONFIG. An unknown key is an error, because it may be a security setting of a newer release.
  static Result<ContextFile> parse(std::string_view bytes);
  std::string text() const;

  const std::string& current() const { return current_; }  // empty: none
  std::vector<Context> contexts() const;
  Result<Context> find(std::string_view name) const;

  Status add(const Context& context);
  Status use(std::string_view name);  // also takes kNoContext
  Status remove(std::string_view name);

 private:
  struct Section {
    Context context;
    std::string text;  // with its header, and the comments right above that
  };

  std::string comments_;  // those above the first section
  std::string current_;
  std::vector<Section> sections_;
};

}  // namespace moldau::cli
