#include "cli/security/password_input.h"

#include <termios.h>
#include <unistd.h>

#include <istream>
#include <ostream>

#include "base/text_decoder.h"

namespace moldau::cli {
namespace {

// Does nothing if standard input is no terminal.
class HiddenInput {
 public:
  HiddenInput() : is_terminal_(tcgetattr(STDIN_FILENO, &before_) == 0) {
    termios hidden = before_;
    hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
    if (is_terminal_) tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
  }
  ~HiddenInput() {
    if (is_terminal_) tcsetattr(STDIN_FILENO, TCSANOW, &before_);
  }
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;

 private:
  termios before_{};
  bool is_terminal_;
};

Result<std::string> read_hidden_line(Session& session, std::string_view prompt) {
  const HiddenInput hidden;
  if (session.interactive) session.err << prompt << std::flush;
  std::string line;
  constexpr size_t kMaxBytes = 64 << 10;
  for (char c = 0; session.in.get(c) && c != '\n'; line += c)
    if (line.size() == kMaxBytes) return invalid_request("the password is larger than 64 KiB");
  return line;
}

Result<std::string> read_password_text(Session& session, const std::string& file) {
  if (!file.empty()) {
    TRY_ASSIGN(const std::string bytes, session.read_file(file));
    return decode_text(bytes);
  }
  TRY_ASSIGN(std::string password, read_hidden_line(session, "New password: "));
  if (session.interactive && !password.empty() && read_hidden_line(session, "Repeat it: ") != password)
    return fail(ErrorCode::kUnacceptableCredential, "the two passwords differ; nothing was changed");
  return password;
}

}  // namespace

Result<std::string> read_new_password(Session& session, const std::string& file) {
  TRY_ASSIGN(std::string password, read_password_text(session, file));
  if (password.ends_with('\n')) password.pop_back();
  if (password.ends_with('\r')) password.pop_back();
  if (password.contains('\n'))
    return invalid_request(file + " has several lines; it must contain only the password");
  if (password.empty())
    return invalid_request(
        "the password is empty. Give it at the prompt, on standard input or with --password-file");
  return password;
}

}  // namespace moldau::cli
