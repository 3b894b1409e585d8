#include "protocol/decoder.h"

namespace moldau::protocol {
namespace {

constexpr size_t kMaxDecodedBytes = size_t{256} << 20;

}  // namespace

bool Decoder::affordable(size_t count, size_t least_bytes, size_t element_size) {
  if (count > kMaxArrayElements) return refuse("an array of more than 1,000,000 elements"), false;
  if (count * least_bytes > remaining())
    return refuse("an array declares more elements than the input can contain"), false;
  if (count * element_size > budget_)
    return refuse("the input would take more memory than 64 times its size"), false;
  const size_t allocated = (position() + remaining()) * kAllocationPerByte + kAllocationAllowance - budget_;
  if (allocated + count * element_size > kMaxDecodedBytes)
    return refuse("the input would take more than 256 MiB of memory"), false;
  budget_ -= count * element_size;
  return true;
}

}  // namespace moldau::protocol
