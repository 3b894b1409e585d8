#include "net/login/listener_mechanisms.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "security/sasl/driver/gssapi.h"
#include "security/sasl/driver/nonce.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/plain.h"
#include "security/sasl/scram_salt.h"

namespace moldau::sasl {

// The users and tokens of a lane's current image.
class ListenerMechanisms::Users final : public ScramUsers {
 public:
  Users(const ListenerMechanisms& listener, const io::Lane& lane) : listener_(listener), lane_(lane) {}

  std::optional<ScramKeys> user(ScramMechanism mechanism, const std::string& name) const override {
    const auto& own = listener_.own_login_;
    if (own && own->mechanism == mechanism && own->user == name) return own->keys;
    const StoredScramCredential* stored = security().scram_credential(static_cast<int8_t>(mechanism), name);
    if (!stored) return std::nullopt;
    return ScramKeys{stored->salt, stored->stored_key, stored->server_key, stored->iterations};
  }

  std::optional<TokenSecret> token(const std::string& id) const override {
    const DelegationToken* token = security().token(id);
    if (!token || listener_.token_secret_.empty()) return std::nullopt;
    return TokenSecret{token->owner.substr(token->owner.find(':') + 1),
                       token_hmac(listener_.token_secret_, id),
                       std::min(token->expiry_timestamp, token->max_timestamp)};
  }

 private:
  const SecurityImage& security() const { return listener_.images_->current(lane_).security(); }

  const ListenerMechanisms& listener_;
  const io::Lane& lane_;
};

ListenerMechanisms::ListenerMechanisms(io::Runtime& runtime, ListenerSettings settings,
                                       std::string token_secret)
    : runtime_(runtime),
      settings_(std::move(settings)),
      token_secret_(std::move(token_secret)),
      own_decoy_key_(make_nonce(runtime.random())) {
  for (const MechanismSettings& mechanism : settings_.mechanisms)
    options_.max_session[mechanism.name] = mechanism.max_session;
  options_.max_receive_size = settings_.max_receive_size;
  options_.failure_delay = settings_.failure_delay;
  options_.exchange_limit = settings_.exchange_limit;
}

Result<std::unique_ptr<ListenerMechanisms>> ListenerMechanisms::load(io::Runtime& runtime,
                                                                     ListenerSettings settings,
                                                                     std::string token_secret) {
  auto listener = std::make_unique<ListenerMechanisms>(runtime, std::move(settings), std::move(token_secret));
  for (const MechanismSettings& mechanism : listener->settings_.mechanisms) {
    if (const auto* service = std::get_if<KerberosService>(&mechanism.details)) {
      TRY_ASSIGN(listener->default_realm_, check_kerberos_service(service->kerberos));
    } else if (const auto* tokens = std::get_if<SignedTokens>(&mechanism.details)) {
      TRY_ASSIGN(std::unique_ptr<UrlReader> reader, UrlReader::load(runtime, tokens->key_set));
      listener->keys_ = std::make_unique<KeyRefresher>(runtime, *tokens, std::move(reader));
    }
  }
  return listener;
}

void ListenerMechanisms::accept_own_login(const LoginSettings& login) {
  const auto mechanism = scram_mechanism_named(login.mechanism);
  const auto* user = std::get_if<ScramLogin>(&login.details);
  if (!mechanism || !user || user->is_token) return;
  own_login_ = {*mechanism, user->user,
                derive_scram_keys(*mechanism, user->password, scram_salt(make_nonce(runtime_.random())),
                                  kMinScramIterations)};
}

void ListenerMechanisms::close() {
  if (keys_) keys_->close();
}

void ListenerMechanisms::start(std::string_view mechanism, io::Lane& lane, Started started) {
  ASSERT(lane.inside() && images_ != nullptr);
  const auto settings = std::ranges::find(settings_.mechanisms, mechanism, &MechanismSettings::name);
  ASSERT(settings != settings_.mechanisms.end());
  auto made = make(*settings, lane);
  if (!std::holds_alternative<SignedTokens>(settings->details)) return started(std::move(made));
  keys_->when_tried(
      lane, [started = std::move(started), made = std::move(made)]() mutable { started(std::move(made)); });
}

bool ListenerMechanisms::is_revoked(std::string_view mechanism, const Identity& identity, bool is_node,
                                    const io::Lane& lane) const {
  const auto scram = scram_mechanism_named(mechanism);
  if (!scram || (is_node && identity.name == node_user_)) return false;
  if (identity.token_authenticated)
    return images_->current(lane).security().token(identity.credential) == nullptr;
  const auto keys = Users(*this, lane).user(*scram, identity.name);
  return !keys || keys->stored_key != identity.credential;
}

// The key has to be the same on all nodes and after restarts, as real salts are. It is a directory id of the first broker: that
// is random, and the only API that shows it to users needs the same ACL as the list of users. A key from a credential or from
// delegation.token.secret.key would let any client test guesses of that secret offline.
ScramDecoy ListenerMechanisms::decoy(ScramMechanism mechanism, const ClusterImage& image) const {
  ScramDecoy decoy{own_decoy_key_};
  image.brokers().for_each_from(kNoBroker, [&](BrokerId /*id*/, const BrokerRegistration& broker) {
    // Before metadata.version 3.7-IV2 brokers register no directories.
    decoy.key = (broker.log_dirs.empty() ? broker.incarnation : std::ranges::min(broker.log_dirs)).text();
    return false;
  });
  int credentials_left = 64;  // bounds the search if few users have this mechanism
  image.security().scram_credentials.for_each_from(
      ScramKeyView{}, [&](const ScramKey& key, const StoredScramCredential& credential) {
        if (key.second != static_cast<int8_t>(mechanism)) return --credentials_left > 0;
        decoy.iterations = std::max(credential.iterations, kMinScramIterations);
        return false;
      });
  return decoy;
}

std::unique_ptr<ServerMechanism> ListenerMechanisms::make(const MechanismSettings& mechanism,
                                                          const io::Lane& lane) {
  if (const auto* scram = std::get_if<ScramMechanism>(&mechanism.details))
    return scram_server(*scram, std::make_unique<Users>(*this, lane), make_nonce(runtime_.random()),
                        decoy(*scram, images_->current(lane)));
  if (const auto* users = std::get_if<PlainUsers>(&mechanism.details)) return plain_server(users->passwords);
  if (const auto* service = std::get_if<KerberosService>(&mechanism.details))
    return gssapi_server(*service, default_realm_);
  if (const auto* unsecured = std::get_if<UnsecuredTokens>(&mechanism.details)) {
    return oauthbearer_server([unsecured](std::string_view token, WallMs now) {
      return read_unsecured_jwt(token, unsecured->rules, now);
    });
  }
  return oauthbearer_server(
      [this](std::string_view token, WallMs now) { return keys_->validate(token, now); });
}

}  // namespace moldau::sasl
