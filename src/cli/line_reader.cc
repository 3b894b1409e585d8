#include "cli/line_reader.h"

#include <array>
#include <istream>
#include <utility>

#include "base/input_limit.h"
#include "base/utf8.h"

namespace moldau::cli {
namespace {

constexpr size_t kBytesToFindLineFeed = size_t{1} << 20;

}  // namespace

bool LineReader::has_more() const {
  return text_.find(ends_with_cr_ ? '\r' : '\n', searched_) != std::string::npos ||
         in_.rdbuf()->in_avail() > 0;
}

Status LineReader::fill() {
  text_.erase(0, begin_);
  searched_ -= std::exchange(begin_, 0);
  std::array<char, 16384> piece;
  TRY(check_input_size(text_.size(), "the line"));
  make_room_for_input(text_, 2 * piece.size());  // UTF-16 can grow
  if (in_.get(piece[0])) {                       // waits; readsome() takes what has arrived with it
    const auto more = static_cast<size_t>(in_.readsome(piece.data() + 1, piece.size() - 1));
    return decoder_.add({piece.data(), 1 + more}, text_);
  }
  if (in_.bad()) return invalid_request("standard input cannot be read");
  TRY(decoder_.finish(text_));
  at_end_ = true;
  return {};
}

size_t LineReader::find_line_end() {
  if (after_cr_ && begin_ < text_.size()) {
    if (text_[begin_] == '\n') searched_ = ++begin_;
    after_cr_ = false;
  }
  size_t end = ends_with_cr_ ? text_.find_first_of("\r\n", searched_) : text_.find('\n', searched_);
  const bool decide_now =
      number_ == 0 && searched_ < kBytesToFindLineFeed && (at_end_ || text_.size() >= kBytesToFindLineFeed);
  if (end == std::string::npos && decide_now) {
    end = text_.find('\r');
    ends_with_cr_ = end != std::string::npos;
  }
  searched_ = end == std::string::npos ? text_.size() : end;
  return end;
}

Result<bool> LineReader::next(std::string& line) {
  size_t end = find_line_end();
  for (; end == std::string::npos && !at_end_; end = find_line_end()) {
    TRY(Status(failure_));
    failure_ = fill();
  }
  if (end == std::string::npos && begin_ == text_.size()) return false;
  line.assign(text_, begin_, end - begin_);
  after_cr_ = end != std::string::npos && text_[end] == '\r';
  searched_ = begin_ = end == std::string::npos ? text_.size() : end + 1;
  if (line.ends_with('\r')) line.pop_back();
  if (is_text_ && line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());  // joined files
  ++number_;
  return true;
}

}  // namespace moldau::cli
