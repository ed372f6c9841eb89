#include "support/auth/sasl.hpp"

#include <array>
#include <bit>
#include <cstddef>
#include <cstring>
#include <mutex>
#include <sasl/sasl.h>
#include <sasl/saslplug.h>
#include <utility>
#include <vector>

namespace quorate::auth {

struct SaslExchange::State {
  const SaslServerOptions* server = nullptr;  // Null on a client.
  bool is_kerberos = false;
  bool has_begun = false;
  bool is_complete = false;
  std::string user;          // On a client, its user name. On a server, the known user that the client claims to be.
  std::vector<char> secret;  // A client's sasl_secret_t.
  KerberosCredentials credentials;
  std::array<sasl_callback_t, 6> callbacks{};  // Zeros end the list.
  std::unique_ptr<sasl_conn_t, void (*)(sasl_conn_t*)> connection{nullptr,
                                                                  [](sasl_conn_t* one) { sasl_dispose(&one); }};

  [[nodiscard]] const char* mechanism() const { return is_kerberos ? "GSSAPI" : "DIGEST-MD5"; }
};

namespace {

using State = SaslExchange::State;

constexpr const char* digest_host = "zk-sasl-md5";  // ZooKeeper's realm and server name for DIGEST-MD5.

// The exchange whose step is running on this thread. It is needed because Cyrus passes no per-connection context to a
// password plugin.
thread_local State* stepping_exchange = nullptr;

template <class Function>
sasl_callback_t sasl_callback(unsigned long id, Function* function, void* context = nullptr) {
  // NOLINTNEXTLINE(bugprone-bitwise-pointer-cast): Cyrus declares all callbacks with one type, and casts them back.
  return {.id = id, .proc = std::bit_cast<int (*)()>(function), .context = context};
}

// Without this callback Cyrus writes to syslog.
int drop_log_line(void* /*context*/, int /*level*/, const char* /*message*/) {
  return SASL_OK;
}

int give_option(void* /*context*/, const char* /*plugin*/, const char* option, const char** value, unsigned* length) {
  const std::string_view name = option;
  *value = name == "auxprop_plugin" ? "quorate" : name == "mech_list" ? "DIGEST-MD5 GSSAPI" : nullptr;
  if (*value != nullptr && length != nullptr) {
    *length = static_cast<unsigned>(std::strlen(*value));
  }
  return *value != nullptr ? SASL_OK : SASL_FAIL;
}

// Accepts any authorization id, because it is never used. The Java client sends its own name in a form that Cyrus would
// take for another user's.
int ignore_authorization_id(sasl_conn_t* /*connection*/, void* /*context*/, const char* /*wanted*/, unsigned /*length*/,
                            const char* /*proved*/, unsigned /*length*/, const char* /*realm*/, unsigned /*length*/,
                            propctx* /*properties*/) {
  return SASL_OK;
}

int look_up_password(void* /*context*/, sasl_server_params_t* server, unsigned flags, const char* user,
                     unsigned length) {
  State* state = stepping_exchange;
  if (state == nullptr || state->server == nullptr || state->is_kerberos || (flags & SASL_AUXPROP_AUTHZID) != 0) {
    return SASL_OK;
  }
  server->utils->prop_erase(server->propctx, SASL_AUX_PASSWORD);
  const std::optional<std::string> password = state->server->password_of({user, length});
  if (!password) {
    return SASL_NOUSER;
  }
  state->user.assign(user, length);
  return server->utils->prop_set(server->propctx, SASL_AUX_PASSWORD, password->c_str(),
                                 static_cast<int>(password->size()));
}

int describe_password_plugin(const sasl_utils_t* /*utilities*/, int /*newest*/, int* version,
                             sasl_auxprop_plug_t** described, const char* /*name*/) {
  static std::string name = "quorate";
  static sasl_auxprop_plug_t plugin{};
  plugin.auxprop_lookup = look_up_password;
  plugin.name = name.data();
  *version = SASL_AUXPROP_PLUG_VERSION;
  *described = &plugin;
  return SASL_OK;
}

int give_user(void* context, int id, const char** value, unsigned* length) {
  *value = id == SASL_CB_AUTHNAME ? static_cast<State*>(context)->user.c_str() : "";
  if (length != nullptr) {
    *length = static_cast<unsigned>(std::strlen(*value));
  }
  return SASL_OK;
}

int give_password(sasl_conn_t* /*connection*/, void* context, int /*id*/, sasl_secret_t** secret) {
  *secret = reinterpret_cast<sasl_secret_t*>(static_cast<State*>(context)->secret.data());
  return SASL_OK;
}

int lock_sasl_mutex(void* mutex) {
  static_cast<std::mutex*>(mutex)->lock();
  return SASL_OK;
}

int unlock_sasl_mutex(void* mutex) {
  static_cast<std::mutex*>(mutex)->unlock();
  return SASL_OK;
}

// Initialises Cyrus once for clients and once for servers. Cyrus ignores the mutex functions if the program has already
// initialised it.
int initialise_sasl(bool is_server) {
  static std::mutex mutex;
  static std::array<std::optional<int>, 2> outcomes;
  static const std::array callbacks = {sasl_callback(SASL_CB_LOG, drop_log_line),
                                       sasl_callback(SASL_CB_GETOPT, give_option), sasl_callback_t{}};
  const std::lock_guard lock(mutex);
  std::optional<int>& outcome = outcomes[is_server ? 1 : 0];
  if (!outcome) {
    sasl_set_mutex([]() -> void* { return std::make_unique<std::mutex>().release(); }, lock_sasl_mutex,
                   unlock_sasl_mutex,
                   [](void* one) { std::default_delete<std::mutex>()(static_cast<std::mutex*>(one)); });
    const int status = is_server ? sasl_server_init(callbacks.data(), "quorate") : sasl_client_init(nullptr);
    outcome = is_server && status == SASL_OK ? sasl_auxprop_add_plugin("quorate", describe_password_plugin) : status;
  }
  return *outcome;
}

std::unexpected<Error> sasl_failure(const State& state, int status) {
  const std::string mechanism = state.mechanism();
  if (status == SASL_NOMECH) {
    return failure(ErrorCode::unsupported, "Cyrus SASL has no " + mechanism + " plugin; install libsasl2-modules" +
                                               (state.is_kerberos ? "-gssapi-mit" : ""));
  }
  if (state.server != nullptr && !state.is_kerberos && (status == SASL_NOUSER || status == SASL_BADAUTH)) {
    return failure(ErrorCode::invalid, state.user.empty() ? "unknown user, or a malformed DIGEST-MD5 token"
                                                          : "wrong password for user " + state.user);
  }
  const std::string detail =
      state.connection ? sasl_errdetail(state.connection.get()) : sasl_errstring(status, nullptr, nullptr);
  if (state.server != nullptr && state.is_kerberos) {
    // If the replay cache is unwritable, Kerberos reports only the system call's error. Check the cache to give a
    // better message.
    if (const Result<void> cache = check_replay_cache(); !cache) {
      return failure(ErrorCode::io, cache.error().message + " (" + detail + ")");
    }
  }
  return failure(says_kdc_is_unreachable(detail) ? ErrorCode::io : ErrorCode::invalid, mechanism + ": " + detail);
}

// Creates the connection, without a security layer: ZooKeeper's protocol has none.
Result<void> open_sasl_connection(State& state, const std::string& service, const std::string& host) {
  const bool is_server = state.server != nullptr;
  sasl_conn_t* connection = nullptr;
  int status = initialise_sasl(is_server);
  if (status == SASL_OK) {
    status = is_server ? sasl_server_new(service.c_str(), host.c_str(), nullptr, nullptr, nullptr,
                                         state.callbacks.data(), SASL_SUCCESS_DATA, &connection)
                       : sasl_client_new(service.c_str(), host.c_str(), nullptr, nullptr, state.callbacks.data(),
                                         SASL_SUCCESS_DATA, &connection);
  }
  state.connection.reset(connection);
  if (status == SASL_OK) {
    sasl_security_properties_t properties{};
    properties.security_flags = SASL_SEC_MUTUAL_AUTH;
    status = sasl_setprop(connection, SASL_SEC_PROPS, &properties);
  }
  if (status == SASL_OK && state.credentials) {
    status = sasl_setprop(connection, SASL_GSS_CREDS, state.credentials.get());
  }
  if (status != SASL_OK) {
    return sasl_failure(state, status);
  }
  return {};
}

}  // namespace

SaslExchange::SaslExchange(std::unique_ptr<State> state) : state_(std::move(state)) {}
SaslExchange::~SaslExchange() = default;
SaslExchange::SaslExchange(SaslExchange&&) noexcept = default;
SaslExchange& SaslExchange::operator=(SaslExchange&&) noexcept = default;

std::optional<std::string> SaslServerOptions::password_of(std::string_view user) const {
  if (current_password) {
    return current_password(user);
  }
  const auto found = passwords.find(user);
  return found == passwords.end() ? std::nullopt : std::optional(found->second);
}

Result<SaslExchange> SaslExchange::accept(const SaslServerOptions& options) {
  auto state = std::make_unique<State>();
  state->server = &options;
  state->callbacks = {sasl_callback(SASL_CB_PROXY_POLICY, ignore_authorization_id)};
  if (options.kerberos) {
    Result<KerberosCredentials> credentials = acceptor_credentials(*options.kerberos);
    if (!credentials) {
      return std::unexpected(credentials.error());
    }
    state->is_kerberos = true;
    state->credentials = *std::move(credentials);
  }
  // With GSSAPI the credentials decide which tickets are accepted, and these names do not matter.
  if (Result<void> opened = open_sasl_connection(*state, "zookeeper", digest_host); !opened) {
    return std::unexpected(opened.error());
  }
  return SaslExchange(std::move(state));
}

Result<SaslExchange> SaslExchange::initiate(const SaslClientOptions& options) {
  auto state = std::make_unique<State>();
  state->user = options.user;
  state->secret.resize(sizeof(sasl_secret_t) + options.password.size());
  reinterpret_cast<sasl_secret_t*>(state->secret.data())->len = options.password.size();
  options.password.copy(state->secret.data() + offsetof(sasl_secret_t, data), options.password.size());
  state->callbacks = {sasl_callback(SASL_CB_LOG, drop_log_line), sasl_callback(SASL_CB_USER, give_user, state.get()),
                      sasl_callback(SASL_CB_AUTHNAME, give_user, state.get()),
                      sasl_callback(SASL_CB_PASS, give_password, state.get())};
  if (options.kerberos) {
    Result<KerberosCredentials> credentials = initiator_credentials(*options.kerberos);
    if (!credentials) {
      return std::unexpected(credentials.error());
    }
    state->is_kerberos = true;
    state->credentials = *std::move(credentials);
  }
  const Result<void> opened = options.kerberos ? open_sasl_connection(*state, options.service, options.host)
                              : options.is_for_quorum
                                  ? open_sasl_connection(*state, "zookeeper-quorum", "zk-quorum-sasl-md5")
                                  : open_sasl_connection(*state, "zookeeper", digest_host);
  if (!opened) {
    return std::unexpected(opened.error());
  }
  return SaslExchange(std::move(state));
}

Result<std::string> SaslExchange::step(std::string_view token) {
  State& state = *state_;
  sasl_conn_t* connection = state.connection.get();
  const std::string input(token);  // Cyrus reads some tokens as C strings.
  const auto length = static_cast<unsigned>(input.size());
  const char* output = nullptr;
  unsigned output_length = 0;
  const bool is_first = !std::exchange(state.has_begun, true);
  int status = SASL_OK;
  stepping_exchange = &state;
  if (state.server == nullptr) {
    status = is_first ? sasl_client_start(connection, state.mechanism(), nullptr, &output, &output_length, nullptr)
                      : sasl_client_step(connection, input.c_str(), length, nullptr, &output, &output_length);
  } else if (is_first) {
    // DIGEST-MD5 always begins with a fresh challenge, so the client's initial token is ignored.
    const bool has_input = state.is_kerberos && length > 0;
    status = sasl_server_start(connection, state.mechanism(), has_input ? input.c_str() : nullptr,
                               has_input ? length : 0, &output, &output_length);
  } else {
    status = sasl_server_step(connection, input.c_str(), length, &output, &output_length);
  }
  stepping_exchange = nullptr;
  if (status != SASL_OK && status != SASL_CONTINUE) {
    return sasl_failure(state, status);
  }
  state.is_complete = status == SASL_OK;
  return output == nullptr ? std::string() : std::string(output, output_length);
}

bool SaslExchange::is_complete() const {
  return state_->is_complete;
}

std::string SaslExchange::client_name() const {
  if (!state_->is_complete || !state_->is_kerberos) {
    return state_->is_complete ? state_->user : "";
  }
  const void* name = nullptr;
  if (sasl_getprop(state_->connection.get(), SASL_AUTHUSER, &name) != SASL_OK) {
    return {};
  }
  // Cyrus leaves out the realm if, and only if, it is the default one.
  const std::string principal = static_cast<const char*>(name);
  return principal.contains('@') ? principal : principal + "@" + default_realm();
}

Result<void> check_sasl_server(const SaslServerOptions& options) {
  Result<SaslExchange> exchange = SaslExchange::accept(options);
  const Result<std::string> first = exchange ? exchange->step("") : std::unexpected(exchange.error());
  if (!first) {
    return std::unexpected(first.error());
  }
  return {};
}

}  // namespace quorate::auth
