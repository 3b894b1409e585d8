#include "security/sasl/driver/gssapi.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <krb5.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/escape.h"

namespace moldau::sasl {
namespace {

constexpr const char* kLibrary = "libgssapi_krb5.so.2";
// The only security layer, "none", and a maximum message size of 0.
constexpr std::string_view kNoSecurityLayer("\x01\0\0\0", 4);

struct Kerberos {
  decltype(&gss_import_name) import_name = nullptr;
  decltype(&gss_display_name) display_name = nullptr;
  decltype(&gss_display_status) display_status = nullptr;
  decltype(&gss_acquire_cred_from) acquire_cred_from = nullptr;
  decltype(&gss_accept_sec_context) accept_sec_context = nullptr;
  decltype(&gss_init_sec_context) init_sec_context = nullptr;
  decltype(&gss_wrap) wrap = nullptr;
  decltype(&gss_unwrap) unwrap = nullptr;
  decltype(&gss_release_buffer) release_buffer = nullptr;
  decltype(&gss_release_name) release_name = nullptr;
  decltype(&gss_release_cred) release_cred = nullptr;
  decltype(&gss_delete_sec_context) delete_sec_context = nullptr;
  decltype(&krb5_init_context) init_context = nullptr;
  decltype(&krb5_free_context) free_context = nullptr;
  decltype(&krb5_get_default_realm) get_default_realm = nullptr;
  decltype(&krb5_free_default_realm) free_default_realm = nullptr;
  const gss_OID* mechanism = nullptr;
  const gss_OID_set* mechanisms = nullptr;  // a set with only that one
  const gss_OID* principal_name = nullptr;
  const gss_OID* service_name = nullptr;
};

Result<Kerberos> open_library() {
  void* handle = ::dlopen(kLibrary, RTLD_NOW | RTLD_LOCAL);
  if (!handle) {
    return invalid_config(fmt::format(
        "GSSAPI needs MIT Kerberos: {}. Install the package libgssapi-krb5-2 or krb5-libs.", ::dlerror()));
  }
  Kerberos k;
  const char* missing = nullptr;
  const auto find = [&](auto& pointer, const char* name) {
    pointer = reinterpret_cast<std::remove_reference_t<decltype(pointer)>>(::dlsym(handle, name));
    if (!pointer) missing = name;
  };
  find(k.import_name, "gss_import_name");
  find(k.display_name, "gss_display_name");
  find(k.display_status, "gss_display_status");
  find(k.acquire_cred_from, "gss_acquire_cred_from");
  find(k.accept_sec_context, "gss_accept_sec_context");
  find(k.init_sec_context, "gss_init_sec_context");
  find(k.wrap, "gss_wrap");
  find(k.unwrap, "gss_unwrap");
  find(k.release_buffer, "gss_release_buffer");
  find(k.release_name, "gss_release_name");
  find(k.release_cred, "gss_release_cred");
  find(k.delete_sec_context, "gss_delete_sec_context");
  find(k.init_context, "krb5_init_context");
  find(k.free_context, "krb5_free_context");
  find(k.get_default_realm, "krb5_get_default_realm");
  find(k.free_default_realm, "krb5_free_default_realm");
  find(k.mechanism, "gss_mech_krb5");
  find(k.mechanisms, "gss_mech_set_krb5");
  find(k.principal_name, "GSS_KRB5_NT_PRINCIPAL_NAME");
  find(k.service_name, "GSS_C_NT_HOSTBASED_SERVICE");
  if (missing)
    return invalid_config(
        fmt::format("{} lacks {}; GSSAPI needs MIT Kerberos 1.11 or later.", kLibrary, missing));
  return k;
}

const Result<Kerberos>& library() {
  static const Result<Kerberos> kLoaded = open_library();
  return kLoaded;
}

const Kerberos& gss() {
  return *library();
}

void release(gss_buffer_desc& buffer, OM_uint32& minor) {
  gss().release_buffer(&minor, &buffer);
}
void release(gss_name_t& name, OM_uint32& minor) {
  if (name) gss().release_name(&minor, &name);
}
void release(gss_cred_id_t& credential, OM_uint32& minor) {
  if (credential) gss().release_cred(&minor, &credential);
}
void release(gss_ctx_id_t& context, OM_uint32& minor) {
  if (context) gss().delete_sec_context(&minor, &context, GSS_C_NO_BUFFER);
}

// Something that the library has allocated.
template <class T>
struct Owned {
  T value{};
  Owned() = default;
  Owned(const Owned&) = delete;
  Owned& operator=(const Owned&) = delete;
  ~Owned() {
    OM_uint32 minor = 0;
    release(value, minor);
  }
};

std::string text_of(const Owned<gss_buffer_desc>& buffer) {
  if (buffer.value.length == 0) return {};
  return {static_cast<const char*>(buffer.value.value), buffer.value.length};
}

gss_buffer_desc input_buffer(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};  // the library only reads it
}

Status check(OM_uint32 major, OM_uint32 minor) {
  if (GSS_ERROR(major) == 0) return {};
  const auto describe = [](OM_uint32 code, int type) {
    OM_uint32 ignored = 0, more = 0;
    Owned<gss_buffer_desc> text;
    gss().display_status(&ignored, code, type, GSS_C_NO_OID, &more, &text.value);
    return escape_controls(text_of(text).substr(0, 500));
  };
  const bool has_detail =
      minor != 0 && (GSS_ROUTINE_ERROR(major) == GSS_S_FAILURE || GSS_ROUTINE_ERROR(major) == GSS_S_NO_CRED);
  return login_failed("Kerberos reports: " +
                      (has_detail ? describe(minor, GSS_C_MECH_CODE) : describe(major, GSS_C_GSS_CODE)));
}

Status import_name(std::string_view text, gss_OID type, Owned<gss_name_t>& name) {
  OM_uint32 minor = 0;
  gss_buffer_desc buffer = input_buffer(text);
  const OM_uint32 major = gss().import_name(&minor, &buffer, type, &name.value);
  return check(major, minor);
}

Status acquire(const KerberosSettings& settings, gss_cred_usage_t usage, Owned<gss_cred_id_t>& credential) {
  Owned<gss_name_t> name;
  if (!settings.principal.empty()) TRY(import_name(settings.principal, *gss().principal_name, name));
  const bool is_client = usage == GSS_C_INITIATE;
  // Tickets from a keytab stay in this process, shared by its connections.
  const std::string cache =
      settings.use_keytab ? "MEMORY:moldau-" + settings.principal : settings.ticket_cache;
  std::vector<gss_key_value_element_desc> elements;
  if (settings.use_keytab && !settings.keytab.empty())
    elements.push_back({is_client ? "client_keytab" : "keytab", settings.keytab.c_str()});
  if (is_client && !cache.empty()) elements.push_back({"ccache", cache.c_str()});
  const gss_key_value_set_desc store{static_cast<OM_uint32>(elements.size()), elements.data()};
  OM_uint32 minor = 0;
  const OM_uint32 major =
      gss().acquire_cred_from(&minor, name.value, GSS_C_INDEFINITE, *gss().mechanisms, usage,
                              elements.empty() ? nullptr : &store, &credential.value, nullptr, nullptr);
  return check(major, minor);
}

Result<std::string> wrap_no_security_layer(gss_ctx_id_t context) {
  OM_uint32 minor = 0;
  gss_buffer_desc in = input_buffer(kNoSecurityLayer);
  Owned<gss_buffer_desc> out;
  const OM_uint32 major = gss().wrap(&minor, context, 0, GSS_C_QOP_DEFAULT, &in, nullptr, &out.value);
  TRY(check(major, minor));
  return text_of(out);
}

// The bit mask of the security layers that the other side offers or has chosen.
Result<uint8_t> unwrap_security_layers(gss_ctx_id_t context, std::string_view token) {
  OM_uint32 minor = 0;
  gss_buffer_desc in = input_buffer(token);
  Owned<gss_buffer_desc> out;
  const OM_uint32 major = gss().unwrap(&minor, context, &in, &out.value, nullptr, nullptr);
  TRY(check(major, minor));
  if (out.value.length < kNoSecurityLayer.size())
    return login_failed("the choice of a security layer is too short");
  return static_cast<uint8_t>(text_of(out).front());
}

class GssapiServer final : public ServerMechanism {
 public:
  GssapiServer(KerberosService service, std::string default_realm)
      : service_(std::move(service)), default_realm_(std::move(default_realm)) {}

  ServerResult step(std::string_view message, WallMs /*now*/) override {
    auto result = next(message);
    if (!result)
      return std::unexpected(Rejection{.cause = std::move(result.error().message), .retriable = retriable_});
    return *std::move(result);
  }
  bool blocks() const override { return true; }

 private:
  Result<ServerStep> next(std::string_view message) {
    if (principal_.empty()) {
      TRY_ASSIGN(std::string token, accept(message));
      if (!token.empty() || principal_.empty()) return ServerStep{std::move(token), std::nullopt};
    }
    if (!std::exchange(has_offered_, true)) {
      TRY_ASSIGN(std::string offer, wrap_no_security_layer(context_.value));
      return ServerStep{std::move(offer), std::nullopt};
    }
    // An authorization id may follow the choice. Kafka ignores it.
    TRY_ASSIGN(const uint8_t layers, unwrap_security_layers(context_.value, message));
    if (layers != 1) return login_failed("the client requests a quality of protection other than auth");
    TRY_ASSIGN(std::string user, service_.rules.user_of(principal_, default_realm_));
    return ServerStep{std::nullopt, Identity{.name = std::move(user)}};
  }

  Result<std::string> accept(std::string_view message) {
    // Each exchange reads the keytab, so a new key needs no restart.
    if (!credential_.value) TRY(acquire(service_.kerberos, GSS_C_ACCEPT, credential_));
    OM_uint32 minor = 0, flags = 0;
    gss_buffer_desc in = input_buffer(message);
    Owned<gss_name_t> client;
    Owned<gss_buffer_desc> out, name;
    OM_uint32 major =
        gss().accept_sec_context(&minor, &context_.value, credential_.value, &in, GSS_C_NO_CHANNEL_BINDINGS,
                                 &client.value, nullptr, &out.value, &flags, nullptr, nullptr);
    const auto code = static_cast<krb5_error_code>(minor);
    retriable_ = code == KRB5KRB_AP_ERR_REPEAT || code == KRB5KRB_AP_ERR_TKT_NYV;
    TRY(check(major, minor));
    if ((major & GSS_S_CONTINUE_NEEDED) != 0) return text_of(out);
    if ((flags & GSS_C_ANON_FLAG) != 0) return login_failed("the Kerberos ticket is anonymous");
    major = gss().display_name(&minor, client.value, &name.value, nullptr);
    TRY(check(major, minor));
    principal_ = text_of(name);
    return text_of(out);
  }

  KerberosService service_;
  std::string default_realm_;
  Owned<gss_cred_id_t> credential_;
  Owned<gss_ctx_id_t> context_;
  std::string principal_;  // empty until the context is established
  bool has_offered_ = false;
  bool retriable_ = false;  // the errors for which Kafka lets the client try again
};

// One thread at a time may wait for the KDC. Once it has waited long, other logins fail at once and leave the pool free.
Result<std::unique_lock<std::timed_mutex>> take_turn_at_kdc() {
  using Clock = std::chrono::steady_clock;
  constexpr auto kPatience = std::chrono::seconds(3);
  static std::timed_mutex mutex;
  static std::atomic<Clock::time_point> taken_at;
  std::unique_lock turn(mutex, std::try_to_lock);
  if (!turn && !turn.try_lock_until(
                   std::max(taken_at.load() + kPatience, Clock::now() + std::chrono::milliseconds(20))))
    return login_failed("another login is still waiting for the KDC");
  taken_at = Clock::now();
  return turn;
}

class GssapiClient final : public ClientMechanism {
 public:
  GssapiClient(KerberosSettings login, std::string host) : login_(std::move(login)), host_(std::move(host)) {}

  ClientResult step(std::string_view challenge) override {
    if (!established_) return initiate(challenge);
    if (std::exchange(has_chosen_, true)) return std::nullopt;
    TRY_ASSIGN(const uint8_t layers, unwrap_security_layers(context_.value, challenge));
    if ((layers & 1) == 0) return login_failed("the server does not offer the quality of protection auth");
    return wrap_no_security_layer(context_.value);
  }
  bool blocks() const override { return !established_; }

 private:
  Result<std::string> initiate(std::string_view challenge) {
    TRY_ASSIGN(const auto turn, take_turn_at_kdc());
    if (!credential_.value) {
      TRY(acquire(login_, GSS_C_INITIATE, credential_));
      TRY(import_name(login_.service_name + "@" + host_, *gss().service_name, server_));
    }
    OM_uint32 minor = 0;
    gss_buffer_desc in = input_buffer(challenge);
    Owned<gss_buffer_desc> out;
    const OM_uint32 major =
        gss().init_sec_context(&minor, credential_.value, &context_.value, server_.value, *gss().mechanism,
                               GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0,
                               GSS_C_NO_CHANNEL_BINDINGS, &in, nullptr, &out.value, nullptr, nullptr);
    TRY(check(major, minor));
    established_ = (major & GSS_S_CONTINUE_NEEDED) == 0;
    return text_of(out);
  }

  KerberosSettings login_;
  std::string host_;
  Owned<gss_cred_id_t> credential_;
  Owned<gss_name_t> server_;
  Owned<gss_ctx_id_t> context_;
  bool established_ = false, has_chosen_ = false;
};

}  // namespace

Status load_kerberos() {
  if (!library()) return std::unexpected(library().error());
  return {};
}

Result<std::string> check_kerberos_service(const KerberosSettings& service) {
  TRY(load_kerberos());
  Owned<gss_cred_id_t> credential;
  if (const Status acquired = acquire(service, GSS_C_ACCEPT, credential); !acquired) {
    return invalid_config(fmt::format("the keytab {} cannot serve the principal {}. {}", service.keytab,
                                      service.principal, acquired.error().message));
  }
  krb5_context context = nullptr;
  if (gss().init_context(&context) != 0) return invalid_config("the Kerberos configuration cannot be read.");
  char* name = nullptr;
  std::string realm = gss().get_default_realm(context, &name) == 0 ? name : "";
  gss().free_default_realm(context, name);
  gss().free_context(context);
  return realm;
}

std::unique_ptr<ServerMechanism> gssapi_server(KerberosService service, std::string default_realm) {
  return std::make_unique<GssapiServer>(std::move(service), std::move(default_realm));
}

std::unique_ptr<ClientMechanism> gssapi_client(KerberosSettings login, std::string host) {
  return std::make_unique<GssapiClient>(std::move(login), std::move(host));
}

}  // namespace moldau::sasl
