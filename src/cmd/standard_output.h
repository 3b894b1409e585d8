// StandardOutput: the buffer behind std::cout while a command runs. It remembers why a write failed, so that no command
// reports success after losing output.
#pragma once
#include <array>
#include <streambuf>

namespace moldau::cmd {

class StandardOutput final : public std::streambuf {
 public:
  StandardOutput();
  ~StandardOutput() override;
  StandardOutput(const StandardOutput&) = delete;
  StandardOutput& operator=(const StandardOutput&) = delete;

  // Flushes, and returns the exit code: `code`, or 1 with a message if a write failed. If the reader of a pipe has gone,
  // the process ends by SIGPIPE without a message, as other Unix tools do.
  int finish(int code);

 private:
  int_type overflow(int_type c) override;
  int sync() override;

  std::streambuf* replaced_;
  std::array<char, 65536> buffer_{};
  int error_ = 0;  // errno of the first failed write
};

// Opens /dev/null in the place of each closed standard stream, so that no socket or data file gets its number.
// `usable`: reads and writes succeed; otherwise they fail as they would on the closed descriptor.
void occupy_closed_standard_streams(bool usable);

}  // namespace moldau::cmd
