#pragma once

// Resolves host names without blocking the I/O thread. Every connection attempt starts a new lookup on a short-lived
// thread. If the name service fails or hangs, its last answer is used.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "support/net/name_lookup.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

class Resolver {
 public:
  using Addresses = net::NameLookup::Addresses;

  // `waker` is woken when an answer has come.
  explicit Resolver(std::shared_ptr<net::Waker> waker, net::NameLookup::Resolve resolve = net::resolve)
      : waker_(std::move(waker)), resolve_(std::move(resolve)) {}

  // Returns the addresses to try. If it returns nullopt, the lookup is still running, and the caller must call poll()
  // after each wakeup. The list is rotated for each attempt, so that an address that accepts connections but does not
  // serve cannot hide the others.
  [[nodiscard]] std::optional<Addresses> start(const Endpoint& endpoint);
  [[nodiscard]] std::optional<Addresses> poll(const Endpoint& endpoint);

 private:
  struct Name {
    std::optional<net::NameLookup> question{};  // The lookup in progress. Each name has at most one.
    std::vector<net::Address> known{};
    std::size_t turn = 0;
  };

  static Addresses rotated(Name& name);

  std::shared_ptr<net::Waker> waker_;
  net::NameLookup::Resolve resolve_;
  std::map<std::string, Name> names_;
};

}  // namespace quorate::client
