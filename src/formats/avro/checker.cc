#include "formats/avro/checker.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/utf8.h"
#include "formats/codec/payload_fault.h"
#include "record/record.h"

namespace moldau::registry::avro {
namespace {

constexpr std::string_view kEndsEarly = "the data ends early, or has an invalid number";

bool is_uuid(std::string_view text) {
  constexpr ptrdiff_t kDigits = 32;
  return std::ranges::count_if(text, absl::ascii_isxdigit) == kDigits &&
         std::ranges::count(text, '-') == std::ssize(text) - kDigits;
}

class ValueChecker {
 public:
  ValueChecker(Bytes payload, WorkBudget& work)
      : at_(payload.data()), end_(at_ + payload.size()), work_(work) {}

  // Libraries ignore what follows the value. But such bytes mean that it was written with another schema.
  Status run(const Type& type) {
    if (value(type, 0) && (at_ == end_ || fault_.set(fmt::format("{} bytes follow the value", end_ - at_))))
      return {};
    return fault_.error();
  }

 private:
  bool value(const Type& type, size_t depth) {
    if (!work_.spend(1) || depth > kMaxCheckedDepth) return fault_.set_limit(work_);
    int64_t number = 0;
    switch (type.kind) {
      case Kind::kNull: return true;
      case Kind::kBoolean: return skip(1) && (at_[-1] <= 1 || fault_.set("it is not a boolean"));
      case Kind::kInt: return integer();
      case Kind::kLong: return take(number);
      case Kind::kFloat: return skip(sizeof(float));
      case Kind::kDouble: return skip(sizeof(double));
      case Kind::kBytes: return take(number) && skip(static_cast<size_t>(number));
      case Kind::kString: return string(type.logical == Logical::kUuid);
      case Kind::kFixed: return skip(type.size);
      case Kind::kRecord: return fields(type, depth + 1);
      case Kind::kEnum: return choice(type, number);
      case Kind::kArray:
      case Kind::kMap: return blocks(type, depth + 1);
      case Kind::kUnion:
        return choice(type, number) && value(*type.members[static_cast<size_t>(number)].type, depth + 1);
    }
    std::unreachable();
  }

  bool take(int64_t& number) {
    const uint8_t* next = take_varlong(at_, end_, number);
    if (!next) return fault_.set(kEndsEarly);
    at_ = next;
    return true;
  }

  bool integer() {
    constexpr ptrdiff_t kMaxBytes = 5;
    const uint8_t* start = at_;
    int64_t number = 0;
    return take(number) && ((std::in_range<int32_t>(number) && at_ - start <= kMaxBytes) ||
                            fault_.set("it does not fit into an int"));
  }

  bool skip(size_t bytes) {
    if (std::cmp_greater(bytes, end_ - at_)) return fault_.set(kEndsEarly);
    at_ += bytes;
    return true;
  }

  bool string(bool of_uuid) {
    int64_t size = 0;
    if (!take(size) || !skip(static_cast<size_t>(size))) return false;
    const std::string_view text = as_text(Bytes(at_ - size, at_));
    if (!work_.spend(text.size() / kCheckedBytesPerUnit)) return fault_.set_limit(work_);
    if (!is_utf8(text)) return fault_.set("the string is not UTF-8");
    return !of_uuid || is_uuid(text) || fault_.set("the string is not a UUID");
  }

  bool choice(const Type& type, int64_t& index) {
    if (!take(index)) return false;
    if (index >= 0 && index < std::ssize(type.members)) return true;
    return fault_.set(
        fmt::format("the {} has no index {}", type.kind == Kind::kEnum ? "enum" : "union", index));
  }

  bool fields(const Type& record, size_t depth) {
    for (const Member& field : record.members)
      if (!value(*field.type, depth)) return fault_.in_field(field.name);
    return true;
  }

  // A block with a negative count also has its size in bytes, by which readers skip it.
  bool blocks(const Type& type, size_t depth) {
    size_t index = 0;
    for (int64_t count = 0; take(count);) {
      if (count == 0) return true;
      int64_t size = 0;
      if (count < 0 && !take(size)) return false;
      const uint8_t* start = at_;
      for (int64_t left = count; left != 0; left += count < 0 ? 1 : -1, ++index)
        if ((type.kind == Kind::kMap && !string(false)) || !value(type.element(), depth))
          return fault_.at_index(index);
      if (count < 0 && at_ - start != size) return fault_.set("a block has a wrong size");
    }
    return false;
  }

  const uint8_t* at_;
  const uint8_t* const end_;
  WorkBudget& work_;
  PayloadFault fault_;
};

}  // namespace

Status check_value(const Type& type, Bytes payload, WorkBudget& work) {
  return ValueChecker(payload, work).run(type);
}

}  // namespace moldau::registry::avro
