// ScriptedNode: the other end of a connection in tests. It answers ApiVersions by itself; what else it does, the test's
// script says. Runs on any Runtime, on lane 0.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "net/frame_reader.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"

namespace moldau::net {

class ScriptedConnection;

struct Asked {  // one request, and the means to answer it, now or later
  protocol::ApiKey key;
  int16_t version;
  int32_t correlation_id;
  Buffer frame;
  size_t body;
  std::shared_ptr<ScriptedConnection> from;

  template <protocol::Message T>
  T decode() const {
    T message;
    protocol::Decoder in(Bytes(frame).subspan(body));
    if (!protocol::decode(in, version, message)) std::abort();
    return message;
  }
  template <protocol::Message T>
  void reply(const T& response) const;
};

struct Script {  // outlives the node's restarts
  std::map<protocol::ApiKey, protocol::VersionRange> serves;
  int16_t newest_api_versions = 4;
  bool mute = false;  // ApiVersions stays without an answer
  std::function<void(Asked)> on_asked = [](const Asked&) {};

  // What happened.
  std::vector<int16_t> api_versions_asked;
  int connections = 0;
};

class ScriptedConnection : public std::enable_shared_from_this<ScriptedConnection> {
 public:
  ScriptedConnection(Script& script, std::unique_ptr<io::Socket> socket)
      : script_(script), reader_(chunks_, 64 << 20), socket_(std::move(socket)) {}

  void read() {
    const auto self = shared_from_this();
    while (socket_) {
      const auto count = socket_->read_some(reader_.space());
      reader_.received(count.value_or(0));
      while (socket_)
        if (auto frame = reader_.next())
          take(std::move(*frame));
        else
          break;
      if (!count) return hang_up();
      if (*count > 0) continue;
      if (socket_)
        socket_->when_readable([weak = weak_from_this()] {
          if (const auto alive = weak.lock()) alive->read();
        });
      return;
    }
  }
  void write(std::string_view bytes) {
    unsent_ += bytes;
    while (socket_ && !writing_ && !unsent_.empty()) {
      const Bytes part = as_bytes(unsent_);
      const auto sent = socket_->write_some(std::span(&part, 1));
      if (!sent) return hang_up();
      unsent_.erase(0, *sent);
      if (*sent > 0) continue;
      writing_ = true;
      socket_->when_writable([weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->writing_ = false, self->write({});
      });
    }
  }
  void hang_up() { socket_.reset(); }

 private:
  void take(Buffer frame) {
    protocol::Decoder in(frame);
    const auto key = static_cast<protocol::ApiKey>(in.i16());
    const int16_t version = in.i16();
    const int32_t correlation_id = in.i32();
    std::optional<std::string_view> client_id;
    in.string(false, true, client_id);
    if (protocol::request_header_version(protocol::api_info(key), version) >= 2) in.skip_tagged_part();
    const size_t body = in.position();
    Asked asked{key, version, correlation_id, std::move(frame), body, shared_from_this()};
    if (key == protocol::ApiVersionsRequest::kApiKey) return answer_versions(asked);
    script_.on_asked(std::move(asked));
  }
  void answer_versions(Asked& asked) {
    script_.api_versions_asked.push_back(asked.version);
    if (script_.mute) return;
    protocol::ApiVersionsResponse response;
    response.api_keys.push_back({18, 0, script_.newest_api_versions});
    if (asked.version > script_.newest_api_versions) {
      response.error_code = static_cast<int16_t>(ErrorCode::kUnsupportedVersion);
      asked.version = 0;
    } else {
      for (const auto& [key, range] : script_.serves)
        response.api_keys.push_back({static_cast<int16_t>(key), range.first, range.last});
    }
    asked.reply(response);
  }

  Script& script_;
  ChunkPool chunks_;
  FrameReader reader_;
  std::unique_ptr<io::Socket> socket_;
  std::string unsent_;
  bool writing_ = false;
};

template <protocol::Message T>
void Asked::reply(const T& response) const {
  const auto encoded = protocol::encode_response(response, version, correlation_id);
  from->write(as_text(encoded->bytes));
}

class ScriptedNode {
 public:
  ScriptedNode(io::Runtime& runtime, Script& script, io::Endpoint at, std::function<void(io::Endpoint)> listening = {})
      : runtime_(runtime), script_(script) {
    runtime.lanes()[0]->post([this, at, listening = std::move(listening)] {
      io::Lane* const lanes[] = {runtime_.lanes()[0]};
      listener_ = *runtime_.transport().listen(at, lanes, [this](io::Lane&, std::unique_ptr<io::Socket> socket) {
        ++script_.connections;
        connections_.push_back(std::make_shared<ScriptedConnection>(script_, std::move(socket)));
        connections_.back()->read();
      });
      if (listening) listening(listener_->local());
    });
  }
  void hang_up() {  // on lane 0
    for (const auto& connection : connections_) connection->hang_up();
    connections_.clear();
  }
  void stop() {  // on lane 0
    hang_up();
    listener_.reset();
  }

 private:
  io::Runtime& runtime_;
  Script& script_;
  std::unique_ptr<io::Listener> listener_;
  std::vector<std::shared_ptr<ScriptedConnection>> connections_;
};

}  // namespace moldau::net
