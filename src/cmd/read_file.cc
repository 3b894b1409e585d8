#include "cmd/read_file.h"
#include "base/input_limit.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>

namespace moldau::cmd {

Result<std::string> read_file(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
  if (!file) return invalid_request(path + ": " + std::strerror(errno));
  const std::string what = path + ": the file";
  std::error_code has_no_size;
  if (const auto size = std::filesystem::file_size(path, has_no_size); !has_no_size)
    TRY(check_input_size(size, what));
  std::string bytes;
  std::array<char, 16384> piece{};
  while (std::feof(file.get()) == 0) {
    const size_t count = std::fread(piece.data(), 1, piece.size(), file.get());
    if (std::ferror(file.get()) != 0) return invalid_request(path + ": " + std::strerror(errno));
    TRY(check_input_size(bytes.size() + count, what));
    make_room_for_input(bytes, count);
    bytes.append(piece.data(), count);
  }
  return bytes;
}

std::optional<std::string> real_path(const std::string& path) {
  std::error_code error;
  const auto real = std::filesystem::canonical(path, error);
  return error ? std::nullopt : std::optional(real.string());
}

}  // namespace moldau::cmd
