#pragma once

// Resolves host names without making the I/O thread wait. Every attempt to connect asks the name service again, in a
// thread that lives for that one question. While the name service fails or hangs, its last answer is used.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/session.hpp"
#include "net/name_lookup.hpp"

namespace quorate::client {

class Resolver {
 public:
  using Addresses = net::NameLookup::Addresses;

  // `waker` is woken when an answer has come.
  explicit Resolver(std::shared_ptr<net::Waker> waker, net::NameLookup::Resolve resolve = net::resolve)
      : waker_(std::move(waker)), resolve_(std::move(resolve)) {}

  // The addresses to try, or nullopt: call poll() after each wake. They start at another one for each attempt, so that
  // an address that accepts connections but does not serve cannot hide the others.
  [[nodiscard]] std::optional<Addresses> start(const Endpoint& endpoint);
  [[nodiscard]] std::optional<Addresses> poll(const Endpoint& endpoint);

 private:
  struct Name {
    std::optional<net::NameLookup> question{};  // At most one is open for each name.
    std::vector<net::Address> known{};
    std::size_t turn = 0;
  };

  static Addresses rotated(Name& name);

  std::shared_ptr<net::Waker> waker_;
  net::NameLookup::Resolve resolve_;
  std::map<std::string, Name> names_;
};

}  // namespace quorate::client
