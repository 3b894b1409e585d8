// Arbitrary bytes as a JKS store and as PEM text. Without a password the integrity check does not hide the entries.
//
//   jks_fuzz --write-seeds DIRECTORY     copies the samples as a corpus
#include <cstdlib>
#include <filesystem>

#include "base/assert.h"
#include "base/bytes.h"
#include "security/tls/store_content.h"
#include "security/tls/x500_name.h"

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  if (*argc != 3 || std::string_view((*argv)[1]) != "--write-seeds") return 0;
  for (const char* name : {"sample.jks", "trust.jks"})
    std::filesystem::copy(std::filesystem::path(MOLDAU_TESTDATA) / name, (*argv)[2],
                          std::filesystem::copy_options::overwrite_existing);
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace moldau::tls;
  const std::string_view bytes = moldau::as_text({data, size});
  for (const bool wants_keys : {false, true}) {
    const StoreAccess access{.wants_keys = wants_keys, .key_password = "key-secret"};
    const auto content = is_jks(bytes) ? parse_jks(bytes, access) : parse_pem(bytes, access);
    ERR_clear_error();
    if (!content) continue;
    for (const KeyEntry& entry : content->keys)
      ASSERT(!entry.chain.empty() && (entry.key != nullptr) == wants_keys);
    for (const Certificate& certificate : content->trusted)
      ASSERT(!java_name(*X509_get_subject_name(certificate.get())).contains('\0'));
  }
  return 0;
}
