#include "programs/server/startup/doorkeeper.hpp"

#include <array>
#include <optional>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/process/service_manager.hpp"
#include "support/net/tls/session.hpp"

namespace quorate::server {

namespace {

constexpr int backlog = 128;
constexpr std::size_t visitors_max = 64;
constexpr std::int64_t patience_ms = 1000;
constexpr std::int64_t tls_visit_ms = 5000;  // Each step of a handshake waits for the next call of attend().
constexpr std::size_t word_bytes = 4;

}  // namespace

Doorkeeper::Doorkeeper(const Config& config, std::vector<net::Listener>& clients, SecurePort& secure)
    : clients_(clients),
      secure_(secure),
      is_unified_(config.client_tls && config.client_tls->is_unified),
      words_(config.four_letter_words, false) {}

void Doorkeeper::attend(MonoTime now) {
  observer_();
  accept_visitors(clients_, false, now);
  accept_visitors(secure_.listeners, true, now);
  is_open_ = true;
  std::erase_if(visitors_, [this, now](Visitor& visitor) { return !stays(visitor, now); });
}

void Doorkeeper::accept_visitors(std::vector<net::Listener>& listeners, bool is_secure, MonoTime now) {
  const bool may_be_tls = is_secure || is_unified_;
  for (net::Listener& listener : listeners) {
    if (!is_open_) {
      (void)listener.listen(backlog);  // An error is reported later, when the server opens the port for clients.
    }
    net::Listener::Accepted accepted;
    while (visitors_.size() < visitors_max && listener.accept(accepted) == net::Listener::Outcome::accepted) {
      visitors_.push_back(Visitor{.stream = std::move(accepted.stream),
                                  .said = {},
                                  .leaves = after_ms(now, may_be_tls ? tls_visit_ms : patience_ms),
                                  .may_be_plaintext = !is_secure,
                                  .may_be_tls = may_be_tls});
    }
  }
}

bool Doorkeeper::stays(Visitor& visitor, MonoTime now) const {
  if (visitor.may_be_tls) {
    const net::tls::Opening opening = net::tls::detect(visitor.stream);
    if (opening == net::tls::Opening::nothing_yet) {
      return now < visitor.leaves;
    }
    visitor.may_be_tls = false;
    if (opening == net::tls::Opening::tls) {
      net::tls::accept(visitor.stream, secure_.context->current());
    } else if (!visitor.may_be_plaintext) {
      return false;
    }
  }
  if (visitor.stream.is_encrypted()) {
    if (const Result<bool> done = net::tls::handshake(visitor.stream); !done.value_or(false)) {
      return done.has_value() && now < visitor.leaves;
    }
  }
  // This also takes the bytes after the word, such as the newline of `echo ruok`. Closing a socket with unread data
  // resets the connection, which could lose the answer.
  std::array<char, 64> bytes{};
  const net::Transfer got = visitor.stream.read(bytes);
  visitor.said.append(bytes.data(), got.bytes);
  if (visitor.said.size() < word_bytes) {
    return !got.ended && now < visitor.leaves;
  }
  if (const std::optional<admin::Word> word = admin::recognise(std::string_view(visitor.said).substr(0, word_bytes))) {
    std::string text = "This ZooKeeper instance is not currently serving requests\n";
    if (*word == admin::Word::ruok || (*word == admin::Word::clid && !cluster_id_.empty()) || !words_.allows(*word)) {
      admin::Snapshot known;
      known.server.cluster_id = cluster_id_;
      text = admin::answer(*word, {}, words_, known).text;
    }
    (void)visitor.stream.send(text);
    visitor.stream.finish();
  }
  return false;
}

host::WaitHooks wait_hooks(Signals* signals, Doorkeeper* door) {
  host::WaitHooks hooks;
  // Readiness is reported before the wait, because a script may start the other servers only after `systemctl start`
  // returns.
  hooks.on_waiting = [] { notify_service_manager("READY=1"); };
  if (signals != nullptr) {
    hooks.stop_descriptor = signals->number();
    hooks.should_stop = [signals] { return signals->take_stop(); };
  }
  if (door != nullptr) {
    hooks.attend = [door](MonoTime now) { door->attend(now); };
  }
  return hooks;
}

}  // namespace quorate::server
