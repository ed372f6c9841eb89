#include "zookeeper/migrate/io/link_connection.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "support/auth/gssapi_exchange.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "support/net/blocking_stream.hpp"
#include "support/net/tls/session.hpp"
#include "zookeeper/migrate/live/observer.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {
namespace {

constexpr std::int64_t quorum_connect_ms = 3000;
// How long to wait for LEADERINFO, which a real leader sends at once. A ZooKeeper server that only believes that it
// leads is silent until its initLimit ends, so the link gives up early and tries the next server (M-101).
constexpr std::int64_t leader_info_ms = 5000;
constexpr std::int64_t quorum_sasl_magic = 0x5f2435013501edcc;
constexpr std::size_t link_read_bytes = 256U << 10;

// A SASL exchange of either mechanism, after its first step.
struct QuorumLogin {
  std::string first_token;
  std::function<Result<std::string>(std::string_view token)> step;
  std::function<bool()> is_complete;
  std::string refusal;  // The message for a login that ZooKeeper refuses.
};

// One connection to one quorum port. ErrorCode::not_found means that no leader listens there.
class QuorumConnection {
 public:
  QuorumConnection(const QuorumAccess& access, const std::function<bool()>& is_cancelled)
      : access_(access), is_cancelled_(is_cancelled) {}

  Result<void> open(const net::Address& address, const std::string& host, const net::tls::ContextPtr& tls) {
    Result<net::Stream> socket = net::Stream::connect(address);
    if (!socket) {
      return failure(ErrorCode::not_found, std::move(socket.error().message));
    }
    if (tls) {
      net::tls::connect(*socket, tls, host, access_.verifies_host);
    }
    stream_ = net::BlockingStream(std::move(*socket), is_cancelled_);
    bool is_connected = false;
    const auto establish = [&is_connected](net::Stream& stream) -> Result<bool> {
      if (const Result<void> outcome = is_connected ? Result<void>() : stream.connect_outcome(); !outcome) {
        return std::unexpected(outcome.error());
      }
      is_connected = true;
      return stream.is_encrypted() ? net::tls::handshake(stream) : Result<bool>(true);
    };
    const Result<void> opened = stream_.connect(establish, {.idle_ms = quorum_connect_ms});
    return opened || is_connected ? opened : failure(ErrorCode::not_found, opened.error().message);
  }

  // Performs the SASL login. The caller must prepare it before connecting, to keep the login short: ZooKeeper's
  // leader accepts no other learner while a login is in progress (M-108).
  Result<void> log_in(const Result<QuorumLogin>& prepared) {
    if (!prepared || !prepared->step) {
      return prepared ? Result<void>() : std::unexpected(prepared.error());
    }
    const QuorumLogin& login = *prepared;
    constexpr int rounds_max = 3;
    constexpr std::size_t head_bytes = 16;
    constexpr std::int32_t token_bytes_max = 4096;
    Result<std::string> token = login.first_token;
    for (int round = 0; token && round < rounds_max; ++round) {
      std::string message;
      wire::Writer writer(message);
      writer.write_long(quorum_sasl_magic);
      writer.write_int(0);
      writer.write_buffer(*token);
      const Result<std::string> head = exchange_bytes(message, head_bytes);
      if (!head) {
        return failure(ErrorCode::refused, "the SASL login failed: " + head.error().message);
      }
      wire::Reader reader(*head);
      const bool is_sasl = reader.read_long() == quorum_sasl_magic;
      const std::int32_t status = reader.read_int();
      const std::int32_t length = reader.read_int();
      if (!is_sasl || (status != 0 && status != 1) || length > token_bytes_max) {
        break;
      }
      token = exchange_bytes(empty_bytes, static_cast<std::size_t>(std::max(length, 0)));
      // With Kerberos, this side has finished before ZooKeeper gives its verdict.
      if (token && !login.is_complete()) {
        token = login.step(*token);
      }
      if (status == 1 && token && login.is_complete()) {
        return {};
      }
    }
    return failure(ErrorCode::refused, token ? login.refusal : "the SASL login failed: " + token.error().message);
  }

  Error observe(const LinkRequest& request, const std::string& name, const std::function<void(LinkNews)>& tell) {
    std::string out;
    Observer observer(request, access_.snapshot_bytes_max, out);
    std::string piece(link_read_bytes, '\0');
    while (!is_cancelled_()) {
      const Result<std::size_t> got = send_and_read(std::exchange(out, {}), piece, silence_limit_ms(observer));
      if (!got) {
        return got.error();
      }
      const bool had_leader = observer.has_leader();
      const Result<void> received = observer.receive(ByteView(piece).substr(0, *got), out);
      LinkNews news = observer.take();
      if (observer.has_leader() && !had_leader) {
        news.leader = name;
      }
      const bool has_answer = news.position || (request.is_probe && observer.has_leader());
      tell(std::move(news));
      if (!received || has_answer) {
        return received ? Error{.code = ErrorCode::busy, .message = "it leads"} : received.error();
      }
    }
    return {.code = ErrorCode::busy, .message = "the link was closed"};
  }

 private:
  [[nodiscard]] std::int64_t silence_limit_ms(const Observer& observer) const {
    if (!observer.has_leader()) {
      return std::min(leader_info_ms, access_.init_limit_ms);
    }
    return observer.is_synced() ? access_.sync_limit_ms : access_.init_limit_ms;
  }

  Result<std::size_t> send_and_read(ByteView out, std::span<char> into, std::int64_t limit_ms) {
    const Result<void> sent = out.empty() ? Result<void>() : stream_.send(out, {.idle_ms = limit_ms});
    Result<std::size_t> got = sent ? stream_.read(into, {.idle_ms = limit_ms}) : std::unexpected(sent.error());
    if (got && *got == 0) {
      const std::string why = net::tls::failure_of(stream_.stream());
      return failure(ErrorCode::refused, !why.empty()    ? why
                                         : has_answered_ ? "ZooKeeper closed the connection"
                                                         : "ZooKeeper closed the connection at once; compare sslQuorum "
                                                           "and quorum.auth with its settings, and see its log");
    }
    has_answered_ = true;
    return got;
  }

  // Sends `out`, and reads exactly `count` bytes.
  Result<std::string> exchange_bytes(ByteView out, std::size_t count) {
    std::string bytes(count, '\0');
    for (std::size_t filled = 0; filled < count;) {
      const Result<std::size_t> got =
          send_and_read(std::exchange(out, empty_bytes), std::span(bytes).subspan(filled), quorum_connect_ms);
      if (!got) {
        return std::unexpected(got.error());
      }
      filled += *got;
    }
    return bytes;
  }

  const QuorumAccess& access_;
  const std::function<bool()>& is_cancelled_;
  net::BlockingStream stream_;
  bool has_answered_ = false;
};

template <class Exchange>
Result<QuorumLogin> begin_login(const std::shared_ptr<Exchange>& exchange, const std::string& refusal) {
  Result<std::string> token = exchange->step("");
  if (!token) {
    return std::unexpected(std::move(token.error()));
  }
  return QuorumLogin{.first_token = *std::move(token),
                     .step = [exchange](std::string_view next) { return exchange->step(next); },
                     .is_complete = [exchange] { return exchange->is_complete(); },
                     .refusal = refusal};
}

Result<QuorumLogin> prepare_kerberos(const auth::QuorumPrincipals& principals, const std::string& host) {
  const Result<std::string> name = principals.name_of(host);
  Result<auth::ServiceTicket> ticket =
      name ? auth::fetch_service_ticket(principals.learner, principals.service_at(*name))
           : std::unexpected(name.error());
  if (!ticket) {
    return failure(ErrorCode::refused, std::move(ticket.error().message));
  }
  return begin_login(
      std::make_shared<auth::GssapiExchange>(*std::move(ticket)),
      fmt::format("ZooKeeper refused the principal {}; it admits only those of the hosts in its server lines",
                  principals.learner.principal));
}

// The result has no steps if ZooKeeper needs no login.
Result<QuorumLogin> prepare_login(const QuorumAccess& access, const std::string& host) {
  if (access.principals) {
    return prepare_kerberos(access.principals->with_realms(), host);
  }
  if (!access.login) {
    return {};
  }
  Result<auth::SaslExchange> exchange = auth::SaslExchange::initiate(*access.login);
  if (!exchange) {
    return std::unexpected(std::move(exchange.error()));
  }
  Result<QuorumLogin> login = begin_login(std::make_shared<auth::SaslExchange>(*std::move(exchange)),
                                          "ZooKeeper refused the user or password of the JAAS section QuorumLearner");
  if (login) {
    login->first_token.clear();  // Cyrus offers to resume an earlier login, which ZooKeeper cannot do.
  }
  return login;
}

}  // namespace

Error run_link(const LinkRequest& request, const QuorumAccess& access, const std::function<void(LinkNews)>& tell,
               const std::function<bool()>& is_cancelled) {
  const Result<net::tls::ContextPtr> tls = access.tls ? access.tls() : Result<net::tls::ContextPtr>(nullptr);
  if (!tls) {
    return tls.error();
  }
  Error outcome{.code = ErrorCode::not_found,
                .message = "no server of ZooKeeper listens on its quorum port, so it is down or has no leader"};
  bool has_leader = false;
  const auto tell_noting = [&](LinkNews news) {
    has_leader = has_leader || !news.leader.empty();
    tell(std::move(news));
  };
  for (const formats::ServerAddress& server : request.addresses) {
    const std::string name = host_and_port(server.host, server.quorum_port);
    for (const net::Address& address :
         net::resolve(server.host, server.quorum_port).value_or(std::vector<net::Address>())) {
      const Result<QuorumLogin> login = prepare_login(access, server.host);
      if (is_cancelled()) {
        return outcome;
      }
      QuorumConnection connection(access, is_cancelled);
      const Result<void> opened = connection.open(address, server.host, *tls);
      // A missing ticket matters only for the server that leads.
      const Result<void> admitted = opened ? connection.log_in(login) : opened;
      const Error end = admitted ? connection.observe(request, name, tell_noting) : admitted.error();
      if (end.code != ErrorCode::not_found) {
        outcome = {.code = end.code, .message = fmt::format("{}: {}", name, end.message)};
      }
      if (has_leader || end.code == ErrorCode::diverged) {
        return outcome;
      }
    }
  }
  return outcome;
}

}  // namespace quorate::migrate
