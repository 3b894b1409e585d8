// Findings: why one schema, the reader, cannot read all values of another, the writer. Without an error, it can.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace moldau::registry {

class Findings {
 public:
  // kError: the reader refuses or misreads some values. kWarning: it reads them, but they may lose or change a part.
  enum class Severity { kError, kWarning };
  static constexpr size_t kMaxKept = 20;  // of each severity

  Findings() = default;
  Findings(Severity severity, std::string text) : all_{{severity, "", std::move(text)}} {}

  // `field` is where the types that `inner` is about stand within these types. Empty: in the same place.
  void add(const Findings& inner, std::string_view field = {});

  bool is_compatible() const { return count(Severity::kError) == 0; }
  size_t bytes() const;
  // One line each, after the path of its field. They are safe for a terminal.
  std::vector<std::string> lines(Severity severity) const;

 private:
  struct Finding {
    Severity severity;
    std::string path;
    std::string text;

    bool operator==(const Finding&) const = default;
  };

  size_t count(Severity severity) const;

  std::vector<Finding> all_;
};

// What a finding calls the two schemas, such as "the new schema".
struct Roles {
  std::string_view reader;
  std::string_view writer;

  // Replaces {reader} and {writer} in `text`, and each {} with the next value.
  std::string fill_in(std::string_view text, const std::vector<std::string>& values) const;
};

}  // namespace moldau::registry
