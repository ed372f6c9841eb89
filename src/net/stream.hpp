#pragma once

// A non-blocking TCP connection with TCP_NODELAY, in plaintext or under TLS (net/tls/session.hpp).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "net/address.hpp"
#include "net/descriptor.hpp"
#include "net/transfer.hpp"

namespace quorate::net {

// What Stream::read() and Stream::send() do in plaintext.
Transfer read_socket(int socket, std::span<char> into);
Transfer send_socket(int socket, ByteView bytes);

// Stands between a stream and its socket, to encrypt. All counts that it returns are of plaintext. Its user has two
// duties: to read again, without waiting for the poller, after any read that is not `blocked`, even one of no bytes;
// and to offer what send() did not take again, unchanged, because it may be encrypted already.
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

  // One system call. In plaintext, a read that did not fill `into` has emptied the socket, so `blocked` is set with it.
  Transfer read(std::span<char> into);
  // One system call in the usual case.
  Transfer send(ByteView bytes);

  // Nothing more will be sent: FIN after what is under way.
  void finish();
  // Closes with a reset: the other side learns at once, and nothing lingers here.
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
  // Of what send() took, the bytes that the other side's system has not taken yet.
  [[nodiscard]] std::uint64_t unacknowledged() const;
  [[nodiscard]] Address local_address() const;
  [[nodiscard]] Address peer_address() const;
  void keep_alive();  // SO_KEEPALIVE
  // The system closes it when what was sent has not arrived for so long (TCP_USER_TIMEOUT).
  void give_up_after(std::int64_t milliseconds);

 private:
  Descriptor descriptor_;
  std::unique_ptr<StreamLayer> layer_;
};

}  // namespace quorate::net
