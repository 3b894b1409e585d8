#include "security/tls/x500_name.h"

#include <fmt/format.h>

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace moldau::tls {
namespace {

// Java has no other keywords in this format: an e-mail address is 1.2.840.113549.1.9.1=#16...
std::string_view keyword_of(int nid) {
  switch (nid) {
    case NID_commonName: return "CN";
    case NID_countryName: return "C";
    case NID_localityName: return "L";
    case NID_stateOrProvinceName: return "ST";
    case NID_organizationName: return "O";
    case NID_organizationalUnitName: return "OU";
    case NID_streetAddress: return "STREET";
    case NID_domainComponent: return "DC";
    case NID_userId: return "UID";
    default: return {};
  }
}

std::string take_bytes(uint8_t* bytes, int size) {
  std::string copy(size > 0 ? as_text({bytes, static_cast<size_t>(size)}) : "");
  OPENSSL_free(bytes);
  return copy;
}

std::optional<std::string> string_value(const ASN1_STRING& value) {
  const int type = ASN1_STRING_type(&value);
  if (type != V_ASN1_PRINTABLESTRING && type != V_ASN1_UTF8STRING && type != V_ASN1_IA5STRING &&
      type != V_ASN1_T61STRING && type != V_ASN1_BMPSTRING)
    return std::nullopt;
  uint8_t* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, &value);
  return size < 0 ? std::nullopt : std::optional(take_bytes(bytes, size));
}

std::string hex_value(const ASN1_STRING& value) {
  uint8_t* bytes = nullptr;
  const int size = i2d_ASN1_PRINTABLE(&value, &bytes);
  std::string text = "#";
  for (const char byte : take_bytes(bytes, size)) text += fmt::format("{:02x}", static_cast<uint8_t>(byte));
  return text;
}

std::string escape_attribute(std::string_view value) {
  const size_t first = value.find_first_not_of(" \r"), last = value.find_last_not_of(" \r");
  std::string text;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      text += "\\00";
      continue;
    }
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
    text += value[i];
  }
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY& entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(&entry);
  const ASN1_STRING& value = *X509_NAME_ENTRY_get_data(&entry);
  if (const std::string_view keyword = keyword_of(OBJ_obj2nid(type)); !keyword.empty()) {
    const auto text = string_value(value);
    return fmt::format("{}={}", keyword, text ? escape_attribute(*text) : hex_value(value));
  }
  std::array<char, 256> oid{};
  OBJ_obj2txt(oid.data(), oid.size(), type, 1);
  return fmt::format("{}={}", oid.data(), hex_value(value));
}

}  // namespace

std::string java_name(const X509_NAME& name) {
  std::vector<std::string>
      parts;  // the relative names, whose order is reversed; that of their attributes is not
  int current = -1;
  for (int i = 0; i < X509_NAME_entry_count(&name); ++i) {
    const X509_NAME_ENTRY& entry = *X509_NAME_get_entry(&name, i);
    if (std::exchange(current, X509_NAME_ENTRY_set(&entry)) == X509_NAME_ENTRY_set(&entry) && !parts.empty())
      parts.back() += "+" + attribute_text(entry);
    else
      parts.push_back(attribute_text(entry));
  }
  return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

}  // namespace moldau::tls
