#pragma once

// A listening TCP socket.

#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/descriptor.hpp"
#include "support/net/stream.hpp"

namespace quorate::net {

class Listener {
 public:
  // Binds the address. Clients cannot connect until listen(). Fails with ErrorCode::busy if another process listens
  // there. With port 0 the system chooses a port, which address() returns.
  static Result<Listener> bind(const Address& address);
  // Starts listening, with up to `backlog` connections waiting to be accepted. Fails with ErrorCode::busy if another
  // process has started to listen on the address since bind().
  Result<void> listen(int backlog);
  // Calls bind() and listen().
  static Result<Listener> open(const Address& address, int backlog);

  struct Accepted {
    Stream stream;
    Address peer;
  };
  enum class Outcome {
    accepted,
    none,       // No connection is waiting.
    refused,    // The process is out of descriptors. One client was accepted and closed, so that it fails fast.
    exhausted,  // The system is out of memory. The connection keeps waiting, and the poller reports it again at once.
  };
  // Accepts at most one client per call.
  Outcome accept(Accepted& into);

  [[nodiscard]] const Address& address() const { return address_; }
  [[nodiscard]] int number() const { return socket_.number(); }

 private:
  Outcome refuse_one();

  Descriptor socket_;
  // A spare that is closed briefly, to accept and reject a client when the process is out of descriptors.
  Descriptor reserve_;
  Address address_;
};

}  // namespace quorate::net
