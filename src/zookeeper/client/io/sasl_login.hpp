#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/sasl.hpp>
#include <string>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "support/net/waker.hpp"
#include "zookeeper/client/frame_splitter.hpp"

namespace quorate::auth {
struct SaslClientOptions;
}  // namespace quorate::auth

namespace quorate::client {

// Converts the public SASL options into those for a login at the server `host`.
[[nodiscard]] auth::SaslClientOptions sasl_client_options(const zk::SaslOptions& options, const std::string& host);

// Whether a thread is still inside the Kerberos libraries. It may wait for a KDC long after its client was closed, and
// exit() would destroy global state that it is using.
[[nodiscard]] bool is_login_running();

// The SASL exchange of one connection (protocol 6.7). It stands between the socket and the session's state machine, and
// holds back the server's answer to the handshake until the login has succeeded. So no request can overtake the login,
// and the deadline of the handshake covers it.
class SaslLogin {
 public:
  // With a `waker`, Kerberos steps run on a thread of their own, which wakes it; without one, they block the caller.
  SaslLogin(const zk::SaslOptions& options, const std::string& host, std::shared_ptr<net::Waker> waker);

  // Pass all bytes from the server to this method until is_done().
  void receive(ByteView bytes);
  // Collects the result of a Kerberos step. Call it after each wakeup.
  void poll();
  // The bytes to send. The caller erases those that it has sent.
  [[nodiscard]] std::string& output() { return output_; }

  [[nodiscard]] bool is_done() const { return stage_ == Stage::done && !failure_; }
  // Whether the client has responded to the server's challenge and is waiting for the reply.
  [[nodiscard]] bool awaits_verdict() const { return stage_ == Stage::awaits_reply && xid_ > 1; }
  // The bytes that were held back during the login. Pass them to the session once is_done().
  [[nodiscard]] ByteView held() const { return held_; }
  // The login's error, if any. After ErrorCode::io another attempt may succeed. Any other code is final.
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }

 private:
  enum class Stage : std::uint8_t { awaits_grant, steps, awaits_reply, done };
  struct Mechanism;
  struct Outcome;

  void on_frame(const FrameSplitter::Frame& frame);
  void on_reply(ByteView frame);
  void begin_step(ByteView token);

  std::shared_ptr<Mechanism> mechanism_;  // Shared with the thread of a step, which may outlive the connection.
  std::shared_ptr<Outcome> outcome_;      // Also shared with the thread of a step.
  std::shared_ptr<net::Waker> waker_;
  Stage stage_ = Stage::awaits_grant;
  bool has_verified_server_ = false;
  std::int32_t xid_ = 0;
  FrameSplitter frames_{64U << 10};
  std::string output_;
  std::string held_;
  std::optional<Error> failure_;
};

}  // namespace quorate::client
