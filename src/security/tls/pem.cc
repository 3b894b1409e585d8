#include <openssl/pem.h>

#include <algorithm>
#include <cctype>

#include "security/tls/store_content.h"

namespace moldau::tls {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ", kEnd = "-----END ", kDashes = "-----";

struct PemBlock {
  std::string_view label;
  std::string text;  // in the form that OpenSSL reads
};

// A body with headers, as a key has that is encrypted in OpenSSL's old way, stays as it is.
std::string with_line_breaks(std::string_view body) {
  if (body.contains(':')) return std::string(body);
  std::string lines = "\n";
  size_t count = 0;
  for (const char c : body) {
    if (std::isspace(static_cast<unsigned char>(c)) != 0) continue;
    lines += c;
    if (++count % 64 == 0) lines += '\n';
  }
  return lines.ends_with('\n') ? lines : lines + '\n';
}

Result<std::vector<PemBlock>> split_pem(std::string_view text) {
  std::vector<PemBlock> blocks;
  for (size_t begin = text.find(kBegin); begin != text.npos; begin = text.find(kBegin)) {
    text.remove_prefix(begin + kBegin.size());
    const std::string_view label = text.substr(0, text.find(kDashes));
    text.remove_prefix(std::min(text.size(), label.size() + kDashes.size()));
    const size_t end = text.find(kEnd);
    if (end == text.npos) return invalid_config("a PEM block has no END line");
    std::string block;
    block.append(kBegin).append(label).append(kDashes).append(with_line_breaks(text.substr(0, end)));
    block.append(kEnd).append(label).append(kDashes).append("\n");
    blocks.push_back({label, std::move(block)});
    text.remove_prefix(end);
  }
  return blocks;
}

// Without a callback, OpenSSL would ask on the terminal.
int give_password(char* buffer, int size, int /*writing*/, void* data) {
  const auto* password = static_cast<const std::optional<std::string>*>(data);
  if (!password || !*password || std::ssize(**password) > size) return -1;
  std::ranges::copy(**password, buffer);
  return static_cast<int>((*password)->size());
}

// `cipher`: empty if it is not known.
std::unexpected<Error> undecryptable_with(const std::string& cipher) {
  const Owned<EVP_CIPHER, EVP_CIPHER_free> available(EVP_CIPHER_fetch(nullptr, cipher.c_str(), nullptr));
  if (available || !EVP_get_cipherbyname(cipher.c_str()))
    return invalid_config(std::string(kWrongKeyPassword));
  return invalid_config("the private key is encrypted with the obsolete cipher " + cipher +
                        ". Encrypt it with AES. For PEM: openssl pkey -provider legacy -provider default "
                        "-aes256 -in OLD -out NEW");
}

std::unexpected<Error> undecryptable_block(const std::string& text) {
  constexpr std::string_view kHeader = "DEK-Info: ";
  if (const size_t header = text.find(kHeader); header != text.npos) {
    const size_t name = header + kHeader.size();
    return undecryptable_with(text.substr(name, text.find(',', name) - name));
  }
  const Bio in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  const Owned<X509_SIG, X509_SIG_free> key(in ? PEM_read_bio_PKCS8(in.get(), nullptr, give_password, nullptr)
                                              : nullptr);
  return undecryptable_key(key.get());
}

// Skips a block of an unknown kind, and a key that is not wanted.
Status read_pem_block(const PemBlock& block, const StoreAccess& access, StoreContent& content,
                      PrivateKey& key) {
  const Bio in(BIO_new_mem_buf(block.text.data(), static_cast<int>(block.text.size())));
  if (!in) return invalid_config(take_openssl_error());
  if (block.label == "CERTIFICATE" || block.label == "X509 CERTIFICATE" ||
      block.label == "TRUSTED CERTIFICATE") {
    // The last form may list uses for which the certificate must not be trusted.
    const auto read = block.label.starts_with("TRUSTED") ? PEM_read_bio_X509_AUX : PEM_read_bio_X509;
    if (!content.trusted.emplace_back(read(in.get(), nullptr, give_password, nullptr)))
      return invalid_config("a certificate cannot be read: " + take_openssl_error());
  } else if (block.label == "X509 CRL") {
    if (!content.revocations.emplace_back(PEM_read_bio_X509_CRL(in.get(), nullptr, give_password, nullptr)))
      return invalid_config("a revocation list cannot be read: " + take_openssl_error());
  } else if (block.label.ends_with("PRIVATE KEY") && access.wants_keys) {
    if (key) return invalid_config("there is more than one private key");
    std::optional<std::string> password = access.key_password;
    key.reset(PEM_read_bio_PrivateKey(in.get(), nullptr, give_password, &password));
    if (!key && block.text.contains("ENCRYPTED")) return undecryptable_block(block.text);
    if (!key) return invalid_config("the private key cannot be read: " + take_openssl_error());
  }
  return {};
}

}  // namespace

std::unexpected<Error> undecryptable_key(const X509_SIG* key) {
  if (!key) return undecryptable_with("");
  const X509_ALGOR* scheme = nullptr;
  X509_SIG_get0(key, &scheme, nullptr);
  int cipher = NID_undef;
  if (const int id = OBJ_obj2nid(scheme->algorithm); id == NID_pbes2) {
    const Owned<PBE2PARAM, PBE2PARAM_free> parameters(
        static_cast<PBE2PARAM*>(ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBE2PARAM), scheme->parameter)));
    if (parameters) cipher = OBJ_obj2nid(parameters->encryption->algorithm);
  } else {
    EVP_PBE_find(EVP_PBE_TYPE_OUTER, id, &cipher, nullptr, nullptr);
  }
  return undecryptable_with(cipher > NID_undef ? OBJ_nid2sn(cipher) : "");
}

Result<StoreContent> parse_pem(std::string_view text, const StoreAccess& access) {
  TRY_ASSIGN(const std::vector<PemBlock> blocks, split_pem(text));
  StoreContent content;
  PrivateKey key;
  for (const PemBlock& block : blocks) TRY(read_pem_block(block, access, content, key));
  if (content.trusted.empty()) return invalid_config("there is no PEM certificate");
  if (key) content.keys.push_back({std::move(key), std::exchange(content.trusted, {})});
  return content;
}

}  // namespace moldau::tls
