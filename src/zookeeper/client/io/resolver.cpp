#include "zookeeper/client/io/resolver.hpp"

#include <algorithm>

#include "support/net/clock.hpp"

namespace quorate::client {

Resolver::Addresses Resolver::rotated(Name& name) {
  std::vector<net::Address> addresses = name.known;
  std::ranges::rotate(addresses, addresses.begin() + static_cast<std::ptrdiff_t>(name.turn++ % addresses.size()));
  return addresses;
}

std::optional<Resolver::Addresses> Resolver::start(const Endpoint& endpoint) {
  if (const std::optional<net::Address> address = net::parse_address(endpoint.host, endpoint.port)) {
    return Addresses(std::vector{*address});
  }
  // Start at an arbitrary address, so that clients spread over the addresses of a name.
  const Name fresh{.turn = static_cast<std::size_t>(raw(net::monotonic_now()))};
  Name& name = names_.try_emplace(describe(endpoint), fresh).first->second;
  if (name.question) {
    // An earlier attempt timed out waiting for this lookup.
    std::optional<Addresses> late = poll(endpoint);
    return late || name.known.empty() ? late : rotated(name);
  }
  name.question.emplace(endpoint.host, endpoint.port, waker_, resolve_);
  return poll(endpoint);
}

std::optional<Resolver::Addresses> Resolver::poll(const Endpoint& endpoint) {
  Name& name = names_[describe(endpoint)];
  if (!name.question || name.question->answer() == nullptr) {
    return std::nullopt;
  }
  Addresses answer = *name.question->answer();
  name.question.reset();
  if (answer && !answer->empty()) {
    name.known = *answer;
  }
  return name.known.empty() ? answer : rotated(name);
}

}  // namespace quorate::client
