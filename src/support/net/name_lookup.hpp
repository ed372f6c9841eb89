#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/waker.hpp"

namespace quorate::net {

// One DNS lookup, on a thread of its own, so that a lookup that hangs delays neither an event loop nor other lookups
// . Nothing ever waits for the thread: destroying the object only discards the answer.
class NameLookup {
 public:
  using Addresses = Result<std::vector<Address>>;
  using Resolve = std::function<Addresses(std::string_view host, std::uint16_t port)>;

  // Starts the lookup. `resolve` may block, and may outlive this object. `waker`, unless null, is woken when the answer
  // is ready. If no thread can be started, the answer is that error.
  NameLookup(const std::string& host, std::uint16_t port, const std::shared_ptr<Waker>& waker,
             const Resolve& resolve = net::resolve);

  // Null until the lookup has finished.
  [[nodiscard]] const Addresses* answer() const;

 private:
  struct Outcome;
  std::shared_ptr<Outcome> outcome_;
};

}  // namespace quorate::net
