#include "client/io/resolver.hpp"

#include <algorithm>
#include <atomic>
#include <system_error>
#include <thread>
#include <utility>

#include "net/clock.hpp"

namespace quorate::client {

struct Resolver::Question {
  std::atomic<bool> is_answered{false};
  Addresses answer;
};

Resolver::Addresses Resolver::rotated(Name& name) {
  std::vector<net::Address> addresses = name.known;
  std::ranges::rotate(addresses, addresses.begin() + static_cast<std::ptrdiff_t>(name.turn++ % addresses.size()));
  return addresses;
}

std::optional<Resolver::Addresses> Resolver::start(const Endpoint& endpoint) {
  if (const std::optional<net::Address> address = net::parse_address(endpoint.host, endpoint.port)) {
    return Addresses(std::vector{*address});
  }
  // Clients start at different addresses of a name, as they do at different names.
  const Name fresh{.turn = static_cast<std::size_t>(raw(net::monotonic_now()))};
  Name& name = names_.try_emplace(describe(endpoint), fresh).first->second;
  if (name.question) {
    // An earlier attempt timed out waiting for this question.
    std::optional<Addresses> late = poll(endpoint);
    return late || name.known.empty() ? late : rotated(name);
  }
  auto question = std::make_shared<Question>();
  try {
    // Detached, because getaddrinfo cannot be interrupted and closing a client must not wait for it.
    std::thread([question, endpoint, waker = waker_, look_up = look_up_] {
      question->answer = look_up(endpoint);
      question->is_answered = true;
      waker->wake();
    }).detach();
  } catch (const std::system_error& error) {
    question->answer = failure(ErrorCode::busy, std::string("cannot start a thread to resolve it: ") + error.what());
    question->is_answered = true;
  }
  name.question = std::move(question);
  return poll(endpoint);
}

std::optional<Resolver::Addresses> Resolver::poll(const Endpoint& endpoint) {
  Name& name = names_[describe(endpoint)];
  if (!name.question || !name.question->is_answered) {
    return std::nullopt;
  }
  Addresses answer = std::move(std::exchange(name.question, nullptr)->answer);
  if (answer && !answer->empty()) {
    name.known = *answer;
  }
  return name.known.empty() ? answer : rotated(name);
}

}  // namespace quorate::client
