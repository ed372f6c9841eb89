#pragma once

// Puts TLS on the connections of a client, as its zk::TlsOptions say.

#include <memory>
#include <quorate/tls.hpp>
#include <string>
#include <vector>

#include "auth/key_store.hpp"
#include "base/result.hpp"
#include "net/stream.hpp"
#include "net/tls/context.hpp"

namespace quorate::client {

class TlsConnector {
 public:
  // Null if TLS is not enabled. An error names the option or the file that cannot be used.
  static Result<std::shared_ptr<TlsConnector>> open(const zk::TlsOptions& options);

  // Loads the stores again if their files have changed and can be used. No other call may run at the same time.
  void refresh();
  // `host` is the server's name or address as the user wrote it. Any thread may call it.
  void attach(net::Stream& stream, const std::string& host) const;

  [[nodiscard]] const zk::TlsOptions& options() const { return options_; }

 private:
  Result<void> load();

  zk::TlsOptions options_;
  std::vector<auth::StoreContent> seen_;
  net::tls::ContextPtr context_;
};

// Continues to connect, and then the TLS handshake if the stream has one. True: the stream can be used, and must be
// read once without waiting for the poller. Call it whenever the poller reports the stream. A failed handshake is
// ErrorCode::unsupported, which no other failure is.
Result<bool> establish_stream(net::Stream& stream);

// Why a read has ended the stream.
std::string describe_end(const net::Stream& stream, const net::Transfer& end);

}  // namespace quorate::client
