#pragma once

// A non-blocking TCP connection with TCP_NODELAY, in plaintext or under TLS (support/net/tls/session.hpp).

#include <cstdint>
#include <memory>
#include <span>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/descriptor.hpp"
#include "support/net/transfer.hpp"

namespace quorate::net {

// The plaintext implementations of Stream::read() and Stream::send().
Transfer read_socket(int socket, std::span<char> into);
Transfer send_socket(int socket, ByteView bytes);

// An encryption layer between a stream and its socket. All byte counts refer to plaintext. After any read that is not
// `blocked`, even an empty one, the caller must read again without waiting for the poller. The caller must also pass
// the bytes that send() did not take again unchanged, because they may already be encrypted.
class StreamLayer {
 public:
  virtual ~StreamLayer() = default;
  virtual Transfer read(int socket, std::span<char> into) = 0;
  virtual Transfer send(int socket, ByteView bytes) = 0;
  virtual void finish(int socket) = 0;
  [[nodiscard]] virtual std::uint64_t unacknowledged(std::uint64_t in_socket) const = 0;
};

class Stream {
 public:
  Stream() = default;
  explicit Stream(Descriptor descriptor) : descriptor_(std::move(descriptor)) {}

  // Starts to connect; the poller reports output when that has succeeded or failed (connect_outcome()).
  static Result<Stream> connect(const Address& address);
  [[nodiscard]] Result<void> connect_outcome() const;

  // Makes one system call. In plaintext, a short read has emptied the socket, so it also sets `blocked`.
  Transfer read(std::span<char> into);
  // Usually makes one system call.
  Transfer send(ByteView bytes);

  // Shuts down the sending side. A FIN follows the pending data.
  void finish();
  // Closes with a TCP reset, so that the other side notices at once and the socket does not linger.
  void abort();
  void close() {
    layer_.reset();
    descriptor_.reset();
  }

  void set_layer(std::unique_ptr<StreamLayer> layer) { layer_ = std::move(layer); }
  [[nodiscard]] StreamLayer* layer() const { return layer_.get(); }
  [[nodiscard]] bool is_encrypted() const { return layer_ != nullptr; }

  [[nodiscard]] int number() const { return descriptor_.number(); }
  [[nodiscard]] bool is_open() const { return descriptor_.is_open(); }
  // Returns how many bytes send() has accepted that the other side's TCP has not acknowledged yet.
  [[nodiscard]] std::uint64_t unacknowledged() const;
  [[nodiscard]] Address local_address() const;
  [[nodiscard]] Address peer_address() const;
  void keep_alive();  // SO_KEEPALIVE
  // Makes the kernel close the connection if sent data stays unacknowledged for this long (TCP_USER_TIMEOUT).
  void give_up_after(std::int64_t milliseconds);

 private:
  Descriptor descriptor_;
  std::unique_ptr<StreamLayer> layer_;
};

}  // namespace quorate::net
