#include "server/peers/peer_names.hpp"

#include <system_error>
#include <thread>
#include <utility>

namespace quorate::server {

void PeerNames::ask(NodeId peer, const std::string& host, std::uint16_t port) {
  try {
    // Left to itself: a stop must not wait for a name service.
    std::thread([peer, host, port, resolve = resolve_, answers = answers_] {
      Result<std::vector<net::Address>> addresses = resolve(host, port);
      answers->post(Answer{.peer = peer, .host = host, .addresses = std::move(addresses)});
    }).detach();
  } catch (const std::system_error& error) {
    answers_->post(Answer{
        .peer = peer,
        .host = host,
        .addresses = failure(ErrorCode::io, "cannot start a thread to resolve \"" + host + "\": " + error.what())});
  }
}

}  // namespace quorate::server
