#include "console/api/records/record_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/json/json_scan.h"
#include "base/utf8.h"
#include "console/api/input.h"
#include "protocol/base64.h"

namespace moldau::console {
namespace {

constexpr size_t kRecordJsonBytes = 140;  // the names and numbers of a record
constexpr size_t kDataJsonBytes = 70;     // those of a key, a value or a header
constexpr size_t kEscapeBytes = 6;        // as in \u0000
constexpr size_t kMaxReasonBytes = 1024;
constexpr int64_t kMaxExactDouble = int64_t{1} << 53;  // a browser rounds larger numbers

// At most `limit` bytes, without splitting a UTF-8 sequence.
std::string_view utf8_prefix(std::string_view text, size_t limit) {
  if (text.size() <= limit) return text;
  size_t size = limit;
  while (size > 0 && limit - size < 3 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80) --size;
  return text.substr(0, size);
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
    bytes += json::escaped_size(text);
  } else {
    const std::string coded = protocol::to_base64(data->first(shown));
    out["base64"] = coded;
    bytes += coded.size();
  }
  out["size"] = data->size();
  if (shown < data->size()) out["truncated"] = true;
  return out;
}

json::Object decoded_to_json(const registry::Decoded& decoded, size_t limit, size_t& bytes) {
  const std::string_view text = utf8_prefix(decoded.json, limit);
  bytes += 2 * kDataJsonBytes + json::escaped_size(text) + decoded.message.size() +
           json::escaped_size(decoded.note);
  json::Object out{{"json", text}, {"format", decoded.format}};
  if (decoded.schema_id) out["schema_id"] = *decoded.schema_id;
  if (!decoded.message.empty()) out["message"] = decoded.message;
  if (!decoded.note.empty()) out["note"] = decoded.note;
  if (text.size() < decoded.json.size()) out["truncated"] = true;
  return out;
}

json::Value part_to_json(const RecordView& record, registry::Part part,
                         const RecordPresentation& presentation, size_t& bytes) {
  json::Value out =
      data_to_json(part == registry::Part::kKey ? record.key : record.value, presentation.max_bytes, bytes);
  if (out.is_null()) return out;
  const registry::Decoding decoding = presentation.decode(record, part);
  if (!decoding) {
    const std::string_view reason = utf8_prefix(decoding.error().message, kMaxReasonBytes);
    bytes += kDataJsonBytes + json::escaped_size(reason);
    out.get_object()["decode_error"] = reason;
  } else if (*decoding) {
    out.get_object()["decoded"] = decoded_to_json(**decoding, presentation.max_bytes, bytes);
  }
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

bool omits_headers_or_names(const HeadersView& headers) {
  return std::cmp_greater(headers.size(), kMaxShownHeaders) ||
         std::any_of(headers.begin(), headers.end(),
                     [](const HeaderView& header) { return header.key.size() > kMaxHeaderKeyBytes; });
}

}  // namespace

bool record_contains(const RecordView& record, const client::TextSearch& search,
                     const RecordPresentation& presentation) {
  if (search.is_empty()) return true;
  const auto is_in = [&](const std::optional<Bytes>& data) { return data && search.is_in(as_text(*data)); };
  const auto is_in_part = [&](registry::Part part, const std::optional<Bytes>& data) {
    const registry::Decoding decoding = presentation.decode(record, part);
    return decoding && *decoding ? is_in(as_bytes((*decoding)->json)) : is_in(data);
  };
  if (is_in_part(registry::Part::kKey, record.key) || is_in_part(registry::Part::kValue, record.value))
    return true;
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
  Offered& offered = offered_[order.partition];
  offered.first_dropped = std::min(offered.first_dropped.value_or(offset), offset);
  offered.last_dropped = std::max(offered.last_dropped.value_or(offset), offset);
}

RecordPage::Order RecordPage::next_order(int32_t partition, WallMs timestamp) {
  Offered& offered = offered_[partition];
  Order order{std::min(timestamp, offered.max_time), offered.step, 0, partition};
  if (offered.last) {
    order.time = std::max(order.time, offered.last->time);
    order.rank = offered.last->rank + 1;
  } else {
    offered.first = order;
  }
  offered.last = order;
  return order;
}

void RecordPage::step_back(int32_t partition) {
  Offered& offered = offered_[partition];
  if (!offered.first) return;
  offered.max_time = offered.first->time;
  offered.first = offered.last = std::nullopt;
  --offered.step;
}

RecordPage::Entry RecordPage::entry_of(int32_t partition, const RecordView& record) const {
  Entry entry{.offset = record.offset.value, .bytes = kRecordJsonBytes, .headers = record.headers.size()};
  entry.record = {{"partition", partition}, {"offset", entry.offset}, {"timestamp", record.timestamp}};
  if (record.timestamp > kMaxExactDouble || record.timestamp < -kMaxExactDouble)
    entry.record["timestamp_text"] = std::to_string(record.timestamp);
  entry.record["key"] = part_to_json(record, registry::Part::kKey, presentation_, entry.bytes);
  entry.record["value"] = part_to_json(record, registry::Part::kValue, presentation_, entry.bytes);
  entry.record["headers"] = headers_to_json(record.headers, entry.bytes);
  if (omits_headers_or_names(record.headers)) entry.record["headers_truncated"] = true;
  return entry;
}

void RecordPage::offer(int32_t partition, const RecordView& record) {
  const Order order = next_order(partition, record.timestamp);
  if ((best_dropped_ && is_worse(order, *best_dropped_)) ||
      (entries_.size() == limit_ && is_worse(order, worst()->first)))
    return note_dropped(order, record.offset.value);

  Entry entry = entry_of(partition, record);
  bytes_ += entry.bytes;
  ++offered_[partition].held;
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

std::optional<int64_t> RecordPage::last_dropped(int32_t partition) const {
  const auto found = offered_.find(partition);
  return found == offered_.end() ? std::nullopt : found->second.last_dropped;
}

size_t RecordPage::count_of(int32_t partition) const {
  const auto found = offered_.find(partition);
  return found == offered_.end() ? 0 : found->second.held;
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
