#pragma once

// Sets up TLS on a client's connections according to its zk::TlsOptions.

#include <memory>
#include <quorate/tls.hpp>
#include <string>
#include <vector>

#include "support/auth/key_store.hpp"
#include "support/base/result.hpp"
#include "support/net/stream.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::client {

class TlsConnector {
 public:
  // Null if TLS is not enabled. An error names the option or the file that cannot be used.
  static Result<std::shared_ptr<TlsConnector>> open(const zk::TlsOptions& options);

  // Loads the stores again if their files have changed and can be used. No other call may run at the same time.
  void refresh();
  // Starts TLS on `stream`. `host` is the server's name or address as the user wrote it. Any thread may call this.
  void attach(net::Stream& stream, const std::string& host) const;

  [[nodiscard]] const zk::TlsOptions& options() const { return options_; }

 private:
  Result<void> load();

  zk::TlsOptions options_;
  std::vector<auth::StoreContent> seen_;
  net::tls::ContextPtr context_;
};

// Advances the TCP connect, and then the TLS handshake if there is one. Call it whenever the poller reports the stream.
// Returns true once the stream is usable, and the caller must then read once without waiting for the poller.
// ErrorCode::unsupported always means that the TLS handshake failed.
Result<bool> establish_stream(net::Stream& stream);

// Describes why the stream ended, given the result of its last read.
std::string describe_end(const net::Stream& stream, const net::Transfer& end);

}  // namespace quorate::client
