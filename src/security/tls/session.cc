#include "security/tls/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "io/ip_address.h"
#include "security/tls/x500_name.h"

namespace moldau::tls {
namespace {

int read_stream(BIO* bio, char* into, size_t size, size_t* count) {
  Bytes* in = static_cast<Session::Streams*>(BIO_get_data(bio))->in;
  BIO_clear_retry_flags(bio);
  *count = in ? std::min(size, in->size()) : 0;
  if (*count == 0) {
    BIO_set_retry_read(bio);
    return 0;
  }
  std::memcpy(into, in->data(), *count);
  *in = in->subspan(*count);
  return 1;
}

int write_stream(BIO* bio, const char* bytes, size_t size, size_t* count) {
  static_cast<Session::Streams*>(BIO_get_data(bio))->out->append(bytes, size);
  *count = size;
  return 1;
}

long control_stream(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

const BIO_METHOD* stream_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "moldau");
    ASSERT(made, "out of memory");
    BIO_meth_set_read_ex(made, read_stream);
    BIO_meth_set_write_ex(made, write_stream);
    BIO_meth_set_ctrl(made, control_stream);
    return made;
  }();
  return method;
}

std::string explain_verification(long result, const std::string& host, const std::string& refusal) {
  switch (result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return fmt::format(
          "the peer's certificate is not valid for {}. Connect by a name in the certificate, or add this one "
          "to its "
          "subject alternative names",
          host);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return "the peer's certificate is not signed by a trusted authority. Add its CA to the trust store "
             "(ssl.truststore.location)";
    default:
      return fmt::format("the peer's certificate is refused: {}",
                         refusal.empty() ? X509_verify_cert_error_string(result) : refusal);
  }
}

}  // namespace

Session::Session(std::shared_ptr<const Context> context, std::optional<std::string> host, WallMs now_ms)
    : context_(std::move(context)), host_(std::move(host)), now_ms_(now_ms) {
  ASSERT(host_ ? context_->client() : context_->server(), "the context was loaded for this role");
}

Session::~Session() {
  SSL_free(ssl_);
}

bool Session::begin() {
  ssl_ = SSL_new(host_ ? context_->client() : context_->server());
  BIO* bio = ssl_ ? BIO_new(stream_method()) : nullptr;
  if (!bio) return false;
  BIO_set_data(bio, &streams_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  if (SSL_set_ex_data(ssl_, 0, &refusal_) != 1) return false;
  X509_VERIFY_PARAM* verification = SSL_get0_param(ssl_);
  X509_VERIFY_PARAM_set_time(verification, now_ms_ / 1000);
  if (!host_) {
    SSL_set_accept_state(ssl_);
    return true;
  }
  SSL_set_connect_state(ssl_);
  if (host_->empty()) return true;
  const bool verifies = context_->settings().verifies_host;
  if (const auto address = io::address_bytes(*host_))
    return !verifies ||
           X509_VERIFY_PARAM_set1_ip(verification, as_bytes(*address).data(), address->size()) == 1;
  std::string name = *host_;
  if (name.size() > 1 && name.ends_with('.')) name.pop_back();
  return SSL_set_tlsext_host_name(ssl_, name.c_str()) == 1 &&
         (!verifies || X509_VERIFY_PARAM_set1_host(verification, name.data(), name.size()) == 1);
}

std::string Session::explain() const {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  std::string text = take_openssl_error();
  if (const long result = SSL_get_verify_result(ssl_); result != X509_V_OK)
    return explain_verification(result, host_.value_or(""), refusal_);
  switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client showed no certificate, and ssl.client.auth=required";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the peer requires a certificate. Set ssl.keystore.location";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return fmt::format("the peer does not accept this side's certificate ({})", text);
    case SSL_R_WRONG_VERSION_NUMBER: return "the peer does not speak TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return "the two sides share no version of TLS (ssl.enabled.protocols)";
    case SSL_R_NO_SHARED_CIPHER: return "the two sides share no cipher suite (ssl.cipher.suites)";
    default: return text;
  }
}

std::optional<io::IoError> Session::error_of(int result) const {
  const int error = SSL_get_error(ssl_, result);
  if (error == SSL_ERROR_WANT_READ) return std::nullopt;
  if (error == SSL_ERROR_ZERO_RETURN) return io::IoError{io::IoError::Kind::kEnded, "closed by the peer"};
  return io::IoError{io::IoError::Kind::kTls, explain()};
}

io::IoResult<bool> Session::handshake(Bytes& in, std::string& out) {
  ERR_clear_error();
  if (!ssl_ && !begin()) return std::unexpected(io::IoError{io::IoError::Kind::kTls, take_openssl_error()});
  streams_ = {&in, &out};
  const int result = SSL_do_handshake(ssl_);
  if (result == 1) {
    SSL_free_buffers(ssl_);
    return true;
  }
  if (auto error = error_of(result)) return std::unexpected(*std::move(error));
  return false;
}

io::IoResult<size_t> Session::decrypt(Bytes& in, MutableBytes plain, std::string& out) {
  if (ERR_peek_error() != 0) ERR_clear_error();
  streams_ = {&in, &out};
  size_t count = 0;
  const int result = SSL_read_ex(ssl_, plain.data(), plain.size(), &count);
  if (result == 1) return count;
  if (auto error = error_of(result)) return std::unexpected(*std::move(error));
  return 0;
}

io::IoStatus Session::encrypt(Bytes plain, std::string& out) {
  streams_ = {nullptr, &out};
  size_t count = 0;
  if (plain.empty() || SSL_write_ex(ssl_, plain.data(), plain.size(), &count) == 1) return {};
  return std::unexpected(io::IoError{io::IoError::Kind::kTls, take_openssl_error()});
}

void Session::close(std::string& out) {
  streams_ = {nullptr, &out};
  if (SSL_shutdown(ssl_) < 0) ERR_clear_error();
}

bool Session::has_plain_text() const {
  return SSL_pending(ssl_) > 0;
}

std::optional<std::string> Session::peer_subject() const {
  const X509* certificate = SSL_get0_peer_certificate(ssl_);
  return certificate ? std::optional(java_name(*X509_get_subject_name(certificate))) : std::nullopt;
}

}  // namespace moldau::tls
