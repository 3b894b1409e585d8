#include "bench/programs/sockets.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>

#include "base/endian.h"

namespace moldau::bench {
namespace {

SSL_CTX* tls_context = nullptr;
std::map<int, SSL*> tls_sessions;  // by descriptor

void start_tls(int fd) {
  SSL*& session = tls_sessions[fd];
  SSL_free(session);  // of a closed connection
  session = SSL_new(tls_context);
  if (!session || SSL_set_fd(session, fd) != 1 || SSL_connect(session) != 1) die("the TLS handshake failed");
}

ssize_t tls_result(int fd, int result) {
  if (result > 0) return result;
  const int error = SSL_get_error(tls_sessions.at(fd), result);
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
  return -1;
}

sockaddr_in loopback(int port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(static_cast<uint16_t>(port));
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

void read_all(int fd, char* to, size_t size) {
  while (size > 0) {
    const ssize_t got = receive_some(fd, to, size);
    if (got <= 0) die("the broker closed the connection");
    to += got;
    size -= static_cast<size_t>(got);
  }
}

}  // namespace

void die(const std::string& why) {
  std::fprintf(stderr, "%s: %s\n", program_invocation_short_name, why.c_str());
  std::exit(1);
}

int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
}

Address parse_address(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) die("no port in " + std::string(text));
  return {std::string(text.substr(0, colon)), std::atoi(std::string(text.substr(colon + 1)).c_str())};
}

int dial(const Address& address) {
  sockaddr_in at = loopback(address.port);
  if (address.host != "localhost" && inet_pton(AF_INET, address.host.c_str(), &at.sin_addr) != 1)
    die("not an IPv4 address: " + address.host);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (connect(fd, reinterpret_cast<sockaddr*>(&at), sizeof at) != 0)
    die("cannot connect to " + address.host + ":" + std::to_string(address.port) + ": " +
        std::strerror(errno));
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (tls_context) start_tls(fd);
  return fd;
}

void use_tls(const std::string& authority) {
  tls_context = SSL_CTX_new(TLS_client_method());
  if (!tls_context || SSL_CTX_load_verify_file(tls_context, authority.c_str()) != 1)
    die("cannot read " + authority);
  SSL_CTX_set_verify(tls_context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_mode(tls_context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
}

ssize_t send_some(int fd, const char* bytes, size_t size) {
  if (!tls_context) return send(fd, bytes, size, MSG_NOSIGNAL);
  return tls_result(fd, SSL_write(tls_sessions.at(fd), bytes, static_cast<int>(size)));
}

ssize_t receive_some(int fd, char* into, size_t size) {
  if (!tls_context) return recv(fd, into, size, 0);
  return tls_result(fd, SSL_read(tls_sessions.at(fd), into, static_cast<int>(size)));
}

int listen_on(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in at = loopback(port);
  if (bind(fd, reinterpret_cast<sockaddr*>(&at), sizeof at) != 0 || listen(fd, 128) != 0)
    die("cannot listen on port " + std::to_string(port) + ": " + std::strerror(errno));
  return fd;
}

void set_nonblocking(int fd) {
  fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

void write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send_some(fd, bytes.data(), bytes.size());
    if (sent <= 0) die("send: " + std::string(std::strerror(errno)));
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
}

std::string read_frame(int fd) {
  char raw[4];
  read_all(fd, raw, sizeof raw);
  std::string frame(static_cast<size_t>(load_be<int32_t>(reinterpret_cast<uint8_t*>(raw))), '\0');
  read_all(fd, frame.data(), frame.size());
  return frame;
}

FrameReader::Read FrameReader::read_from(int fd) {
  make_room();
  const ssize_t got = receive_some(fd, buffer_.data() + end_, buffer_.size() - end_);
  if (got > 0) {
    end_ += static_cast<size_t>(got);
    return Read::kMore;
  }
  return got < 0 && errno == EAGAIN ? Read::kNothing : Read::kClosed;
}

bool FrameReader::next(MutableBytes& frame) {
  auto* at = reinterpret_cast<uint8_t*>(buffer_.data()) + begin_;
  if (end_ - begin_ < 4) return false;
  const auto size = static_cast<size_t>(load_be<int32_t>(at));
  if (end_ - begin_ < 4 + size) return false;
  frame = {at + 4, size};
  begin_ += 4 + size;
  return true;
}

// Moves what is left to the front, and grows until the frame that has begun fits.
void FrameReader::make_room() {
  if (begin_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  if (end_ >= 4) {
    const size_t whole =
        4 + static_cast<size_t>(load_be<int32_t>(reinterpret_cast<uint8_t*>(buffer_.data())));
    if (whole > buffer_.size()) buffer_.resize(whole);
  }
}

}  // namespace moldau::bench
