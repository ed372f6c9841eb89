#pragma once

// Resolves host names without making the I/O thread wait. Every attempt to connect asks the name service again, in a
// thread that lives for that one question. While the name service fails or hangs, its last answer is used.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/session.hpp"
#include "net/address.hpp"
#include "net/waker.hpp"

namespace quorate::client {

class Resolver {
 public:
  using Addresses = Result<std::vector<net::Address>>;
  using LookUp = std::function<Addresses(const Endpoint&)>;  // May block.

  // `waker` is woken when an answer has come.
  Resolver(std::shared_ptr<net::Waker> waker, LookUp look_up)
      : waker_(std::move(waker)), look_up_(std::move(look_up)) {}

  // The addresses to try, or nullopt: call poll() after each wake. They start at another one for each attempt, so that
  // an address that accepts connections but does not serve cannot hide the others.
  [[nodiscard]] std::optional<Addresses> start(const Endpoint& endpoint);
  [[nodiscard]] std::optional<Addresses> poll(const Endpoint& endpoint);

 private:
  struct Question;
  struct Name {
    std::shared_ptr<Question> question{};  // At most one is open for each name.
    std::vector<net::Address> known{};
    std::size_t turn = 0;
  };

  static Addresses rotated(Name& name);

  std::shared_ptr<net::Waker> waker_;
  LookUp look_up_;
  std::map<std::string, Name> names_;
};

}  // namespace quorate::client
