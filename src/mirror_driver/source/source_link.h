// SourceLink: a connection to one broker of a mirror's source. Every request of a node to a source passes here. Owner: one lane.
//
// Invariants
//   OnlyReads  no other request compiles than those that leave the source unchanged
//   OwnTask    each result comes in a task of its own, which may destroy the link; none comes after that
#pragma once
#include "client/client_security.h"
#include "io/lifetime.h"
#include "mirror/source_view.h"
#include "ports/peer.h"
#include "ports/self_contained.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::mirror {

struct SourceAccess {  // what the source's file says
  io::Runtime& runtime;
  std::string software_version, client_id;
  std::vector<io::Endpoint> bootstrap;
  client::ClientSecurity security;
  std::vector<std::string> warnings;
};

class SourceLink {
 public:
  using TopicNames = std::optional<std::vector<std::string>>;  // nullopt: all
  using OnView = std::move_only_function<void(Result<SourceView>)>;

  SourceLink(io::Lane& lane, std::shared_ptr<const SourceAccess> access, const io::Endpoint& at);

  void describe(const TopicNames& topics, OnView done);
  // Copies what the request points to.
  template <class Request>
  void ask(Request request, protocol::VersionRange versions, ports::OnReply<Request> done) {
    constexpr protocol::ApiKey kKey = Request::kApiKey;
    static_assert(kKey == protocol::FetchRequest::kApiKey || kKey == protocol::ListOffsetsRequest::kApiKey ||
                  kKey == protocol::DescribeConfigsRequest::kApiKey ||
                  kKey == protocol::ListGroupsRequest::kApiKey ||
                  kKey == protocol::OffsetFetchRequest::kApiKey);
    send(std::move(request), versions, from_seconds(kKey == protocol::FetchRequest::kApiKey ? 30 : 10),
         std::move(done));
  }
  int64_t connections() const { return connections_; }  // so far

 private:
  template <class Request>
  void send(Request request, protocol::VersionRange versions, Duration timeout,
            ports::OnReply<Request> done) {
    ports::ask(
        *peer_, ports::self_contained(std::move(request)), timeout,
        [this, done = std::move(done)](auto reply) mutable {
          lane_.post(lifetime_.guard(
              [done = std::move(done), reply = std::move(reply)]() mutable { done(std::move(reply)); }));
        },
        versions);
  }

  io::Lane& lane_;
  std::shared_ptr<const SourceAccess> access_;
  int64_t connections_ = 0;
  std::unique_ptr<ports::Peer> peer_;
  io::Lifetime lifetime_;
};

std::string source_error_text(std::string_view request, ErrorCode code);

}  // namespace moldau::mirror
