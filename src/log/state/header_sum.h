// HeaderSum: a checksum over the offsets and leader epochs of a segment's batches, which the batches' own checksums omit. Pure.
//
// It is a sum with one term for each batch, so an append adds to it and a truncation subtracts from it.
#pragma once
#include <cstdint>

#include "log/state/batch_frame.h"

namespace moldau {

struct HeaderSum {
  uint32_t checksum = 0;
  int64_t offsets = 0;  // how many the batches cover. If that is all of the segment's, it has no gap

  // The manifest stores the result, so this arithmetic is part of the format.
  void add(const BatchFrame& frame) {
    uint64_t term = 0;
    for (const int64_t field : {frame.base_offset.value, frame.size, int64_t{frame.leader_epoch.value}}) {
      term = (term ^ static_cast<uint64_t>(field)) * 0x9e3779b97f4a7c15;
      term ^= term >> 32;
    }
    checksum += static_cast<uint32_t>(term);
    offsets += frame.next_offset() - frame.base_offset;
  }
  HeaderSum operator+(const HeaderSum& other) const {
    return {checksum + other.checksum, offsets + other.offsets};
  }
  HeaderSum operator-(const HeaderSum& other) const {
    return {checksum - other.checksum, offsets - other.offsets};
  }
  bool operator==(const HeaderSum&) const = default;
};

}  // namespace moldau
