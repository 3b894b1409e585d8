// ListenerMechanisms: the SASL mechanisms of one listener, with the credentials that they check.
// Owner: the control lane. After serve(), any lane may start an exchange.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "io/runtime.h"
#include "net/login/key_refresher.h"
#include "net/sasl_session.h"
#include "ports/images.h"
#include "security/sasl/mechanisms/settings.h"

namespace moldau::sasl {

class ListenerMechanisms final : public net::SaslListener {
 public:
  // `token_secret` is delegation.token.secret.key; without it no token is accepted. Reads the keytab and trust stores.
  static Result<std::unique_ptr<ListenerMechanisms>> load(io::Runtime& runtime, ListenerSettings settings,
                                                          std::string token_secret);
  ListenerMechanisms(io::Runtime& runtime, ListenerSettings settings, std::string token_secret);

  // SCRAM credentials are metadata, and controllers have to authenticate before they have any. So a controller listener also
  // accepts the SCRAM login that this controller itself uses.
  void accept_own_login(const LoginSettings& login);
  // A new password for the nodes' own user does not stop the replication that is under way.
  void spare_nodes_of(std::string user) { node_user_ = std::move(user); }
  // `images` outlives the connections.
  void serve(const ports::ImagesPort& images) { images_ = &images; }
  void close();

  const Options& options() const override { return options_; }
  void start(std::string_view mechanism, io::Lane& lane, Started started) override;
  bool is_revoked(std::string_view mechanism, const Identity& identity, bool is_node,
                  const io::Lane& lane) const override;

 private:
  class Users;
  struct OwnLogin {
    ScramMechanism mechanism;
    std::string user;
    ScramKeys keys;
  };

  ScramDecoy decoy(ScramMechanism mechanism, const ClusterImage& image) const;
  std::unique_ptr<ServerMechanism> make(const MechanismSettings& mechanism, const io::Lane& lane);

  io::Runtime& runtime_;
  const ListenerSettings settings_;
  const std::string token_secret_;
  const std::string own_decoy_key_;  // until a broker has registered
  Options options_;
  std::optional<OwnLogin> own_login_;
  std::optional<std::string> node_user_;
  const ports::ImagesPort* images_ = nullptr;
  std::unique_ptr<KeyRefresher> keys_;  // null without signed tokens
  std::string default_realm_;
};

}  // namespace moldau::sasl
