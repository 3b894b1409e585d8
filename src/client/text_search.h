// TextSearch: finds a text in records and names, in any letter case, and also behind the escapes of JSON strings.
#pragma once
#include <memory>
#include <string_view>

namespace re2 {
class RE2;
}  // namespace re2

namespace moldau::client {

class TextSearch {
 public:
  explicit TextSearch(std::string_view wanted = {});

  bool is_empty() const { return pattern_ == nullptr; }
  // The text need not be UTF-8. Takes linear time.
  bool is_in(std::string_view text) const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
  bool may_be_escaped_ = false;
};

}  // namespace moldau::client
