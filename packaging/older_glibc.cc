// The two functions that GCC's static runtime would take from a glibc newer than 2.34. cmake/portable.cmake redirects its calls.
#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <span>

namespace {

struct Search {
  uintptr_t address = 0;
  uintptr_t unwind_table = 0;
};

int search_object(dl_phdr_info* object, size_t /*size*/, void* argument) {
  Search& search = *static_cast<Search*>(argument);
  bool has_address = false;
  search.unwind_table = 0;
  for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    const uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD && search.address - start < segment.p_memsz) has_address = true;
    if (segment.p_type == PT_GNU_EH_FRAME) search.unwind_table = start;
  }
  return has_address ? 1 : 0;
}

}  // namespace

// For exceptions. On x86-64 and ARM64, the unwinder reads only dlfo_eh_frame.
extern "C" int __wrap__dl_find_object(void* address, dl_find_object* result) {
  Search search{reinterpret_cast<uintptr_t>(address)};
  if (::dl_iterate_phdr(search_object, &search) == 0 || search.unwind_table == 0) return -1;
  *result = {};
  result->dlfo_eh_frame = reinterpret_cast<void*>(search.unwind_table);  // NOLINT(performance-no-int-to-ptr)
  return 0;
}

// For std::random_device.
extern "C" uint32_t __wrap_arc4random() {
  uint32_t value = 0;
  if (::getentropy(&value, sizeof value) != 0) std::abort();
  return value;
}
