#include "mirror_driver/source/source_link.h"

#include <fmt/format.h>

#include "net/peers/peers.h"
#include "protocol/messages/metadata.h"

namespace moldau::mirror {

SourceLink::SourceLink(io::Lane& lane, std::shared_ptr<const SourceAccess> access, const io::Endpoint& at)
    : lane_(lane), access_(std::move(access)) {
  net::Peers peers(access_->runtime, access_->security.to_brokers(), access_->software_version);
  peers.on_handshake([this](const protocol::ApiVersionsResponse&) { ++connections_; });
  // Kafka takes requests of up to 100 MiB, so a batch can be that large.
  peer_ = peers.open(lane, at,
                     {.client_id = access_->client_id,
                      .setup_timeout = std::chrono::seconds(5),
                      .longest_answer = 128 << 20,
                      .transport_owner = access_});
}

void SourceLink::describe(const TopicNames& topics, OnView done) {
  constexpr protocol::VersionRange kWithoutAutoCreation{4, 12};
  protocol::MetadataRequest request{.topics = std::nullopt, .allow_auto_topic_creation = false};
  if (topics) {
    auto& named = request.topics.emplace();
    for (const std::string& name : *topics) named.push_back({.name = name});
  }
  send(std::move(request), kWithoutAutoCreation, std::chrono::seconds(10),
       [done = std::move(done)](const auto& reply) mutable {
         done(reply ? SourceView::of(reply->message) : std::unexpected(reply.error()));
       });
}

std::string source_error_text(std::string_view request, ErrorCode code) {
  return fmt::format("the source has responded to {} with {}", request, error_name(code));
}

}  // namespace moldau::mirror
