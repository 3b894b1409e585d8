#include "net/node_client_id.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "protocol/codec.h"

namespace moldau::net {
namespace {

// Removes `prefix` and the digits behind it from the front of `text`. False if they aren't there.
bool take_numbered(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  const size_t end = std::min(text.find_first_not_of("0123456789", prefix.size()), text.size());
  text.remove_prefix(end);
  return end > prefix.size();
}

bool is_of_broker(std::string_view id) {
  for (const char* prefix :
       {"AddPartitionsManager-client-", "Persister-client-", "ShareGroupDLQManager-client-"})
    if (id.starts_with(prefix)) return take_numbered(id, prefix) && id.empty();
  if (!take_numbered(id, "broker-")) return false;
  return id == "-txn-marker-sender" || (take_numbered(id, "-fetcher-") && id.empty());
}

bool is_of_controller_client(std::string_view id) {
  return take_numbered(id, id.starts_with('r') ? "raft-client-" : "") && id.empty();
}

}  // namespace

std::string_view header_client_id(Bytes frame) {
  protocol::Decoder in(frame);
  in.i16(), in.i16(), in.i32();  // API key, version, correlation id
  std::optional<std::string_view> client_id;
  in.string(false, true, client_id);
  return in.ok() ? client_id.value_or("") : "";
}

bool is_from_node(Bytes frame, protocol::ListenerKind kind) {
  const std::string_view id = header_client_id(frame);
  return kind == protocol::ListenerKind::kBroker ? is_of_broker(id) : is_of_controller_client(id);
}

bool is_client_id_of_node(std::string_view id) {
  if (is_of_broker(id) || is_of_controller_client(id)) return true;
  for (const char* prefix : {"health-probe-", "storage-probe-", "group-lag-"})
    if (id.starts_with(prefix)) return take_numbered(id, prefix) && id.empty();
  if (id.starts_with("__remote_log_metadata_client_")) return true;
  return take_numbered(id, "broker-") && (id == "-link-probe" || id == "-repair" || id == "-mirror");
}

}  // namespace moldau::net
