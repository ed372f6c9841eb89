#include "zookeeper/client/load/channel.hpp"

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::client {

Result<net::Stream> Destination::connect() const {
  Result<net::Stream> stream = net::Stream::connect(address);
  if (stream && tls) {
    tls->attach(*stream, host);
  }
  return stream;
}

Result<Channel> Channel::open(const Destination& server, const Settings& settings, net::Poller& poller, net::Tag tag) {
  Result<net::Stream> stream = server.connect();
  if (!stream) {
    return std::unexpected(stream.error());
  }
  const Result<void> added = poller.add(stream->number(), net::Interest::input_or_output, tag);
  if (!added) {
    return std::unexpected(added.error());
  }
  Channel channel(std::move(*stream), settings);
  if (server.sasl.mechanism != zk::SaslOptions::Mechanism::none) {
    channel.login_ = std::make_unique<SaslLogin>(server.sasl, server.host, nullptr);
  }
  return channel;
}

bool Channel::read(std::span<char> buffer) {
  ensure(!buffer.empty(), "the read buffer is not empty");
  if (failure_ || !is_connected_) {
    return false;
  }
  const net::Transfer got = stream_.read(buffer);
  if (login_ && !login_->is_done()) {
    login_->receive(ByteView(buffer.data(), got.bytes));
    failure_ = login_->failure();
    connection_.receive(login_->is_done() ? login_->held() : empty_bytes);
    flush();
  } else {
    connection_.receive(ByteView(buffer.data(), got.bytes));
  }
  if (got.ended && !failure_) {
    failure_ = Error{.code = ErrorCode::io, .message = describe_end(stream_, got)};
  }
  return !got.blocked && !got.ended;
}

void Channel::flush() {
  if (failure_ || !is_connected_ || is_blocked_) {
    return;
  }
  const bool is_login = login_ && !login_->is_done() && connection_.output().empty();
  const ByteView output = is_login ? ByteView(login_->output()) : connection_.output();
  if (output.empty()) {
    return;
  }
  const net::Transfer done = stream_.send(output);
  if (is_login) {
    login_->output().erase(0, done.bytes);
  } else {
    connection_.sent(done.bytes);
  }
  is_blocked_ = done.blocked;
  if (done.ended) {
    failure_ = Error{.code = ErrorCode::io, .message = "the connection broke while sending"};
  }
}

void Channel::on_output() {
  is_blocked_ = false;
  if (!is_connected_ && !failure_) {
    const Result<bool> outcome = establish_stream(stream_);
    if (!outcome) {
      failure_ = outcome.error();
      return;
    }
    is_connected_ = *outcome;
  }
  flush();
}

void Channel::tick(MonoTime now) {
  connection_.tick(now);
  flush();
}

const Error* Channel::failure() const {
  if (failure_) {
    return &*failure_;
  }
  return connection_.failure() ? &*connection_.failure() : nullptr;
}

Result<std::vector<Destination>> resolve_servers(std::string_view servers,
                                                 const std::shared_ptr<const TlsConnector>& tls) {
  constexpr std::uint16_t default_port = 2181;
  std::vector<Destination> addresses;
  std::optional<Error> unknown;  // A name that does not resolve must not prevent the use of the other servers.
  while (!servers.empty()) {
    const Result<net::HostPort> parsed = net::parse_host_port(take_field(servers, ','), default_port);
    if (!parsed) {
      return std::unexpected(parsed.error());
    }
    const Result<std::vector<net::Address>> found = net::resolve(parsed->host, parsed->port);
    if (found) {
      for (const net::Address& address : *found) {  // The server may listen on any one of them.
        addresses.push_back({.address = address, .host = parsed->host, .tls = tls});
      }
    } else {
      unknown = found.error();
    }
  }
  if (addresses.empty() && unknown) {
    return std::unexpected(*std::move(unknown));
  }
  if (addresses.empty()) {
    return failure(ErrorCode::invalid, "no server was specified; pass a comma-separated list of host:port");
  }
  return addresses;
}

}  // namespace quorate::client
