#include "console/api/records/record_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/utf8.h"
#include "console/api/input.h"
#include "protocol/base64.h"

namespace moldau::console {
namespace {

constexpr size_t kRecordJsonBytes = 100;  // the names and numbers of a record
constexpr size_t kDataJsonBytes = 70;     // those of a key, a value or a header
constexpr size_t kEscapeBytes = 6;        // as in \u0000

// At most `limit` bytes, without splitting a UTF-8 sequence.
std::string_view utf8_prefix(std::string_view text, size_t limit) {
  if (text.size() <= limit) return text;
  size_t size = limit;
  while (size > 0 && limit - size < 3 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80) --size;
  return text.substr(0, size);
}

// An upper bound for UTF-8 text. 0xc2 begins the control characters from U+0080.
size_t escaped_size(std::string_view text) {
  size_t size = 0;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    size += byte < 0x20 || byte == 0x7f || byte == 0xc2 ? kEscapeBytes : c == '"' || c == '\\' ? 2 : 1;
  }
  return size;
}

// Adds the size of the JSON to `bytes`.
json::Value data_to_json(const std::optional<Bytes>& data, size_t limit, size_t& bytes) {
  bytes += kDataJsonBytes;
  if (!data) return nullptr;
  json::Object out;
  size_t shown = std::min(data->size(), limit);
  if (const std::string_view text = utf8_prefix(as_text(*data), limit); is_utf8(text)) {
    out["text"] = text;
    shown = text.size();
    bytes += escaped_size(text);
  } else {
    const std::string coded = protocol::to_base64(data->first(shown));
    out["base64"] = coded;
    bytes += coded.size();
  }
  out["size"] = data->size();
  if (shown < data->size()) out["truncated"] = true;
  return out;
}

json::Array headers_to_json(const HeadersView& headers, size_t& bytes) {
  json::Array out;
  size_t left = kMaxHeaderValuesBytes;
  for (const HeaderView& header : headers) {
    if (out.size() == kMaxShownHeaders) break;
    std::string key(utf8_prefix(header.key, kMaxHeaderKeyBytes));
    if (key.size() < header.key.size()) key += "…";
    bytes += key.size() * kEscapeBytes;
    const size_t limit = std::min(left, kMaxDataBytes);
    out.push_back(json::Object{{"key", key}, {"value", data_to_json(header.value, limit, bytes)}});
    if (header.value) left -= std::min(limit, header.value->size());
  }
  return out;
}

}  // namespace

bool record_contains(const RecordView& record, std::string_view lower_text) {
  if (lower_text.empty()) return true;
  const auto is_in = [&](const std::optional<Bytes>& data) {
    return data && data->size() >= lower_text.size() && contains_ignoring_case(as_text(*data), lower_text);
  };
  if (is_in(record.key) || is_in(record.value)) return true;
  return std::any_of(record.headers.begin(), record.headers.end(), [&](const HeaderView& header) {
    return is_in(as_bytes(header.key)) || is_in(header.value);
  });
}

bool RecordPage::is_worse(const Order& one, const Order& other) const {
  return keep_ == Keep::kOldest ? one > other : one < other;
}

std::map<RecordPage::Order, RecordPage::Entry>::const_iterator RecordPage::worst() const {
  return keep_ == Keep::kOldest ? std::prev(entries_.end()) : entries_.begin();
}

void RecordPage::note_dropped(const Order& order, int64_t offset) {
  if (!best_dropped_ || is_worse(*best_dropped_, order)) best_dropped_ = order;
  std::optional<int64_t>& first = offered_[order.partition].first_dropped;
  first = std::min(first.value_or(offset), offset);
}

void RecordPage::offer(int32_t partition, const RecordView& record) {
  const auto [place, is_first] = offered_.try_emplace(partition);
  Offered& offered = place->second;
  const Order order =
      is_first ? Order{record.timestamp, 0, partition}
               : Order{std::max(record.timestamp, offered.last.time), offered.last.rank + 1, partition};
  offered.last = order;
  if ((best_dropped_ && is_worse(order, *best_dropped_)) ||
      (entries_.size() == limit_ && is_worse(order, worst()->first)))
    return note_dropped(order, record.offset.value);

  Entry entry{.offset = record.offset.value, .bytes = kRecordJsonBytes, .headers = record.headers.size()};
  entry.record = {{"partition", partition}, {"offset", entry.offset}, {"timestamp", record.timestamp}};
  entry.record["key"] = data_to_json(record.key, kMaxDataBytes, entry.bytes);
  entry.record["value"] = data_to_json(record.value, kMaxDataBytes, entry.bytes);
  entry.record["headers"] = headers_to_json(record.headers, entry.bytes);
  bytes_ += entry.bytes;
  ++offered.held;
  entries_.emplace(order, std::move(entry));
  while (entries_.size() > limit_ || (bytes_ > kMaxPageBytes && entries_.size() > 1)) {
    const auto dropped = worst();
    note_dropped(dropped->first, dropped->second.offset);
    --offered_[dropped->first.partition].held;
    bytes_ -= dropped->second.bytes;
    entries_.erase(dropped);
  }
}

bool RecordPage::excludes(WallMs timestamp) const {
  if (entries_.size() < limit_ && !best_dropped_) return false;
  const WallMs edge = entries_.size() == limit_ ? worst()->first.time : best_dropped_->time;
  return keep_ == Keep::kOldest ? timestamp > edge : timestamp < edge;
}

std::optional<int64_t> RecordPage::first_dropped(int32_t partition) const {
  const auto found = offered_.find(partition);
  return found == offered_.end() ? std::nullopt : found->second.first_dropped;
}

bool RecordPage::has_records_of(int32_t partition) const {
  const auto found = offered_.find(partition);
  return found != offered_.end() && found->second.held > 0;
}

json::Array RecordPage::take_records(Warnings& warnings) {
  json::Array records;
  records.reserve(entries_.size());
  for (auto& [order, entry] : entries_) {
    if (std::cmp_greater(entry.headers, kMaxShownHeaders))
      warnings.add(
          fmt::format("The record at offset {} of partition {} has {} headers. The first {} are shown.",
                      entry.offset, order.partition, entry.headers, kMaxShownHeaders));
    records.push_back(std::move(entry.record));
  }
  return records;
}

}  // namespace moldau::console
