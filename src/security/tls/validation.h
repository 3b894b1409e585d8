// Kafka's checks of a listener's stores, at the start and before they are replaced (KIP-226).
#pragma once
#include "security/tls/context.h"

namespace moldau::tls {

// A handshake in memory, without a host name. Both contexts have the role that they play in it.
Status check_handshake(const std::shared_ptr<const Context>& client,
                       const std::shared_ptr<const Context>& server, WallMs now_ms);

// A certificate that has expired or is not valid yet does not replace a valid one.
// The subjects stay and no alternative name is lost, unless the settings allow it. If `between_brokers`, brokers with the old
// stores and brokers with the new ones must accept each other.
Status check_replacement(const std::shared_ptr<const Context>& before,
                         const std::shared_ptr<const Context>& after, bool between_brokers, WallMs now_ms);

// The authorities in the stores whose certificates Java accepts and OpenSSL refuses, now or by `soon_ms`.
// One sentence for each cause.
std::vector<std::string> authority_warnings(const Context& context, WallMs now_ms, WallMs soon_ms);

// The certificates of the key store that Java accepts and OpenSSL refuses. One sentence for each.
std::vector<std::string> identity_warnings(const Context& context);

// Whether a client that connects to `host`, a name or an address, finds it in a certificate of the key store.
bool is_valid_for_host(const Context& context, std::string host);

}  // namespace moldau::tls
