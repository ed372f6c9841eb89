#include "support/net/tls/session.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <new>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/net/tls/certificate.hpp"
#include "support/net/tls/subject.hpp"

namespace quorate::net::tls {

namespace {

constexpr std::string_view closed_during_handshake = "the connection was closed during the handshake";
// The most bytes per system call. It also bounds what a connection buffers in each direction between calls.
constexpr std::size_t batch_bytes = 128U << 10;

// Per-thread buffers for ciphertext. A connection needs its own buffer only when it has a backlog.
struct ThreadBuffers {
  std::string received = std::string(batch_bytes, '\0');
  std::string sealed;
};
ThreadBuffers& thread_buffers() {
  thread_local ThreadBuffers buffers;
  return buffers;
}

// OpenSSL never touches the socket. It reads from a buffer that one recv() has filled, and writes records into a buffer
// that one send() empties. So TLS needs no more system calls than plaintext.
class Session final : public StreamLayer, private Immovable {
 public:
  explicit Session(ContextPtr context) : context_(std::move(context)), ssl_(::SSL_new(context_->native())) {
    BIO* bio = ::BIO_new(method());
    if (ssl_ == nullptr || bio == nullptr || ::SSL_set_ex_data(ssl_, verification_index(), &verification_) != 1) {
      ::BIO_free(bio);
      ::SSL_free(ssl_);
      throw std::bad_alloc();
    }
    ::BIO_set_data(bio, this);
    ::BIO_set_init(bio, 1);
    ::SSL_set_bio(ssl_, bio, bio);
  }
  ~Session() override { ::SSL_free(ssl_); }

  [[nodiscard]] SSL* ssl() const { return ssl_; }
  [[nodiscard]] const std::string& failure_reason() const { return failure_; }
  void require_host(const std::string& host) { verification_.host = host; }

  Result<bool> handshake(int socket) {
    while (failure_.empty() && ::SSL_is_init_finished(ssl_) == 0) {
      const Transfer got = receive(socket);
      const std::size_t offered = unread_.size();
      ::ERR_clear_error();
      const int outcome = ::SSL_do_handshake(ssl_);
      handshake_bytes_ += offered - unread_.size();
      keep_unread();
      if (outcome != 1 && ::SSL_get_error(ssl_, outcome) != SSL_ERROR_WANT_READ) {
        note_failure();
      } else if (handshake_bytes_ > handshake_bytes_max) {
        failure_ = "the handshake is longer than " + std::to_string(handshake_bytes_max) + " bytes";
      } else if (outcome != 1 && got.ended) {
        failure_ = closed_during_handshake;
      } else if (got.blocked && got.bytes == 0) {
        break;
      }
    }
    const Transfer sent = flush(socket);  // After a failure, this sends the TLS alert.
    if (failure_.empty() && sent.ended) {
      failure_ = closed_during_handshake;
    }
    if (!failure_.empty()) {
      return failure(failure_ == closed_during_handshake ? ErrorCode::io : ErrorCode::refused, failure_);
    }
    return ::SSL_is_init_finished(ssl_) == 1 && unsent_.empty();
  }

  Transfer read(int socket, std::span<char> into) override {
    Transfer got = receive(socket);
    Transfer done;
    int error = failure_.empty() ? SSL_ERROR_NONE : SSL_ERROR_SSL;
    ::ERR_clear_error();
    while (error == SSL_ERROR_NONE && done.bytes < into.size()) {
      std::size_t bytes = 0;
      if (::SSL_read_ex(ssl_, into.data() + done.bytes, into.size() - done.bytes, &bytes) != 1) {
        error = ::SSL_get_error(ssl_, 0);
      }
      done.bytes += bytes;
    }
    keep_unread();
    if (error == SSL_ERROR_WANT_READ) {
      got.bytes = done.bytes;
      done = got;
    } else if (error != SSL_ERROR_NONE) {
      done.broken = error != SSL_ERROR_ZERO_RETURN;
      done.ended = true;
      if (done.broken && failure_.empty()) {
        note_failure();
        (void)flush(socket);
      }
    }
    // Like a socket, report the end of the stream in a separate read after the last bytes.
    return done.ended && done.bytes > 0 ? Transfer{.bytes = done.bytes} : done;
  }

  Transfer send(int socket, ByteView bytes) override {
    const std::size_t offered = bytes.size();
    Transfer done = flush(socket);
    done.bytes = release_withheld(offered);
    while (!done.blocked && !done.ended && done.bytes < offered) {
      const std::size_t taken = done.bytes;
      done = seal_and_send(socket, bytes.substr(taken));
      done.bytes = taken + release_withheld(offered - taken);
    }
    taken_ += done.bytes;
    return done;
  }

  void finish(int socket) override {
    if (failure_.empty() && ::SSL_is_init_finished(ssl_) == 1) {
      (void)::SSL_shutdown(ssl_);
      ::ERR_clear_error();
      (void)flush(socket);
    }
  }

  // `in_socket` counts ciphertext, which is longer than its plaintext, so this overestimates until everything has
  // arrived.
  [[nodiscard]] std::uint64_t unacknowledged(std::uint64_t in_socket) const override {
    arrived_ = std::max(arrived_, taken_ - std::min(taken_, in_socket));
    return taken_ - arrived_;
  }

 private:
  static const BIO_METHOD* method() {
    static const BIO_METHOD* const instance = [] {
      BIO_METHOD* made = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "quorate");
      (void)::BIO_meth_set_read_ex(made, give_ciphertext);
      (void)::BIO_meth_set_write_ex(made, take_ciphertext);
      (void)::BIO_meth_set_ctrl(
          made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH ? 1 : 0; });
      return made;
    }();
    return instance;
  }

  static int give_ciphertext(BIO* bio, char* into, std::size_t wanted, std::size_t* given) {
    ByteView& unread = static_cast<Session*>(::BIO_get_data(bio))->unread_;
    BIO_clear_retry_flags(bio);
    *given = std::min(wanted, unread.size());
    if (*given == 0) {
      BIO_set_retry_read(bio);
      return 0;
    }
    std::memcpy(into, unread.data(), *given);
    unread.remove_prefix(*given);
    return 1;
  }

  static int take_ciphertext(BIO* bio, const char* bytes, std::size_t count, std::size_t* taken) {
    std::string& output = *static_cast<Session*>(::BIO_get_data(bio))->output_;
    if (output.size() > 2 * batch_bytes) {
      return 0;  // Bound the buffer if the other side provokes messages, such as alerts, without reading them.
    }
    output.append(bytes, count);
    *taken = count;
    return 1;
  }

  // Refills `unread_` with one recv(), unless it still holds bytes from an earlier call.
  Transfer receive(int socket) {
    if (!unread_.empty()) {
      return {};
    }
    std::string& buffer = thread_buffers().received;
    const Transfer got = read_socket(socket, buffer);
    unread_ = ByteView(buffer.data(), got.bytes);
    is_unread_kept_ = false;
    return got;
  }

  void keep_unread() {
    if (unread_.empty()) {
      std::string().swap(kept_);
    } else if (!std::exchange(is_unread_kept_, true)) {
      kept_ = unread_;
      unread_ = kept_;
    }
  }

  Transfer flush(int socket) {
    if (unsent_.empty()) {
      return {};
    }
    const Transfer sent = send_socket(socket, unsent_);
    unsent_.erase(0, sent.bytes);
    if (unsent_.empty()) {
      std::string().swap(unsent_);
    }
    return sent;
  }

  // Returns how much more plaintext send() may report as taken. Plaintext counts as taken only when its ciphertext has
  // reached the socket, so the caller never needs a separate flush. Until then the bytes are withheld: the caller
  // offers them again, and they are not encrypted twice.
  std::size_t release_withheld(std::size_t offered) {
    const std::size_t released = std::min(offered, withheld_ - std::min(withheld_, unsent_.size()));
    withheld_ -= released;
    return released;
  }

  // Encrypts and sends the first batch of `plaintext`.
  Transfer seal_and_send(int socket, ByteView plaintext) {
    ThreadBuffers& buffers = thread_buffers();
    buffers.sealed.clear();
    output_ = &buffers.sealed;
    plaintext = plaintext.substr(0, batch_bytes - withheld_);
    withheld_ += plaintext.size();
    seal(plaintext);
    output_ = &unsent_;
    if (!failure_.empty()) {
      withheld_ = 0;
      return Transfer{.ended = true, .broken = true};
    }
    const Transfer sent = send_socket(socket, buffers.sealed);
    unsent_.assign(buffers.sealed, sent.bytes);
    return sent;
  }

  void seal(ByteView plaintext) {
    std::size_t written = 0;
    if (failure_.empty() && !plaintext.empty() &&
        ::SSL_write_ex(ssl_, plaintext.data(), plaintext.size(), &written) != 1) {
      note_failure();
    }
  }

  void note_failure() {
    failure_ = take_error();
    if (!verification_.refusal.empty()) {
      failure_ = "the certificate was refused: " + verification_.refusal;
    }
  }

  ContextPtr context_;
  SSL* ssl_;
  Verification verification_;
  std::string failure_;
  std::size_t handshake_bytes_ = 0;
  ByteView unread_;  // Ciphertext that OpenSSL has not asked for yet. Between calls it lies in kept_.
  std::string kept_;
  bool is_unread_kept_ = false;
  std::string unsent_;  // Ciphertext that the socket has not taken.
  std::string* output_ = &unsent_;
  std::size_t withheld_ = 0;  // Plaintext that is encrypted, but not yet reported as taken.
  std::uint64_t taken_ = 0;
  mutable std::uint64_t arrived_ = 0;
};

Session& session_of(const Stream& stream) {
  ensure(stream.is_encrypted(), "the stream has a TLS session");
  return static_cast<Session&>(*stream.layer());
}

}  // namespace

Opening detect(const Stream& stream) {
  char first = 0;
  const ssize_t got = ::recv(stream.number(), &first, 1, MSG_PEEK);
  if (got == 1) {
    return first == SSL3_RT_HANDSHAKE ? Opening::tls : Opening::plaintext;
  }
  return got < 0 && (errno == EAGAIN || errno == EINTR) ? Opening::nothing_yet : Opening::ended;
}

void accept(Stream& stream, ContextPtr context) {
  constexpr std::array<int, 3> modes{SSL_VERIFY_NONE, SSL_VERIFY_PEER,
                                     SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT};
  const int mode = modes[std::to_underlying(context->client_auth())];
  auto session = std::make_unique<Session>(std::move(context));
  ::SSL_set_verify(session->ssl(), mode, nullptr);
  ::SSL_set_accept_state(session->ssl());
  stream.set_layer(std::move(session));
}

void connect(Stream& stream, ContextPtr context, const std::string& host, bool verifies_host) {
  auto session = std::make_unique<Session>(std::move(context));
  SSL* ssl = session->ssl();
  ::SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  ::SSL_set_connect_state(ssl);
  const std::optional<Address> address = parse_address(host, 0);
  if (!address && !host.empty()) {
    (void)::SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, const_cast<char*>(host.c_str()));
  }
  if (verifies_host) {
    session->require_host(host);
  }
  stream.set_layer(std::move(session));
}

Result<bool> handshake(Stream& stream) {
  return session_of(stream).handshake(stream.number());
}

std::string failure_of(const Stream& stream) {
  return stream.is_encrypted() ? session_of(stream).failure_reason() : std::string();
}

Established established(const Stream& stream) {
  const SSL* ssl = session_of(stream).ssl();
  ensure(::SSL_get_current_cipher(ssl) != nullptr, "the handshake is done");
  Established facts;
  facts.protocol = ::SSL_get_version(ssl);
  facts.cipher_suite = ::SSL_CIPHER_standard_name(::SSL_get_current_cipher(ssl));
  if (const X509* certificate = ::SSL_get0_peer_certificate(ssl); certificate != nullptr) {
    facts.subject = java_name_of(::X509_get_subject_name(certificate));
  }
  const auto* key = static_cast<const PreSharedKey*>(::SSL_get_ex_data(ssl, 0));
  if (key != nullptr && ::SSL_session_reused(ssl) == 1) {
    facts.pre_shared_key = key->identity;
  }
  return facts;
}

bool peer_matches_host(const Stream& stream, const std::string& host) {
  const X509* certificate = ::SSL_get0_peer_certificate(session_of(stream).ssl());
  return certificate != nullptr && is_valid_for_host(certificate, host);
}

std::vector<std::string> client_chain(const Stream& stream) {
  const SSL* ssl = session_of(stream).ssl();
  std::vector<std::string> chain;
  const auto add = [&chain](const X509* certificate) {
    std::string& der =
        chain.emplace_back(static_cast<std::size_t>(std::max(::i2d_X509(certificate, nullptr), 0)), '\0');
    auto* bytes = reinterpret_cast<unsigned char*>(der.data());
    (void)::i2d_X509(certificate, &bytes);
  };
  if (const X509* own = ::SSL_get0_peer_certificate(ssl); own != nullptr) {
    add(own);
    const STACK_OF(X509)* others = ::SSL_get_peer_cert_chain(ssl);
    for (int position = 0; position < sk_X509_num(others); ++position) {
      add(sk_X509_value(others, position));
    }
  }
  return chain;
}

}  // namespace quorate::net::tls
