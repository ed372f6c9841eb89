#pragma once

// The control socket through which commands such as `quorate up kill 2` reach the running `quorate up`. It is an
// abstract Unix socket, named after the data directory's device and inode, so it leaves no file behind and only one
// process can bind it. A request and its answer are one packet each.

#include <optional>
#include <string>

#include "programs/cli/up/order.hpp"
#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::up {

// An accepted connection on the control socket.
class Caller {
 public:
  explicit Caller(net::Descriptor socket) : socket_(std::move(socket)) {}

  [[nodiscard]] int number() const { return socket_.number(); }
  // Call this when the poller reports the socket. Returns the request, or an empty string if the caller has
  // disconnected.
  // Returns nothing if the event was spurious. The poller can still report an earlier, closed connection while a newly
  // forked server holds a copy of its descriptor.
  std::optional<std::string> read();
  // Sends the answer and closes the connection. `is_done` is false if the request was refused.
  void answer(bool is_done, const std::string& text);

 private:
  net::Descriptor socket_;
};

class ControlPort {
 public:
  // `directory` must exist. Fails with ErrorCode::busy if another `quorate up` is running there.
  static Result<ControlPort> open(const std::string& directory);

  [[nodiscard]] int number() const { return socket_.number(); }
  // Returns nothing if no connection is pending, or if it comes from another user who is not root.
  std::optional<Caller> accept();

 private:
  explicit ControlPort(net::Descriptor socket) : socket_(std::move(socket)) {}

  net::Descriptor socket_;
};

// Sends `order` to the `quorate up` of this directory, and waits for the answer with a timeout. Fails with
// ErrorCode::not_found if none is running, and with ErrorCode::refused if it rejects the order or does not answer.
Result<std::string> ask(const std::string& directory, const Order& order);

}  // namespace quorate::cli::up
