#pragma once

// A blocking HTTP request that streams the response body to a callback, so that the body can have any size.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli::backup {

struct Download {
  net::HostPort server;
  std::shared_ptr<const client::TlsConnector> tls;  // Null for plain HTTP.
  std::int64_t connect_ms = 10'000;
  std::int64_t silence_ms = 90'000;  // The read timeout. It exceeds the interval of the server's 102 responses.
  std::string target{};
  std::optional<std::string> post{};      // The body of a POST. Without one, the request is a GET.
  bool is_json = false;                   // Whether `post` is JSON.
  std::string authorization{};            // The value of the Authorization header, without control characters.
  bool takes_any_status = false;          // Treat every status like 200, and pass its body to `take`.
  std::optional<net::Address> address{};  // The address to connect to. Without one, all of `server` are tried in turn.
};

// Who has answered a request.
struct Answerer {
  net::Address address{};
  std::string cluster_id{};  // The value of server::cluster_id_header. Empty if the response has no such header.
};

// Sends the request and passes the body of a 200 response to `take`. If `take` fails, the download stops and returns
// that error. Any other status yields a `refused` error that quotes the start of the body. A truncated body is also an
// error. `status` is set to the HTTP status, or to 0 if there was no response. `answerer` may be null.
using BodyReceiver = std::function<Result<void>(std::string_view)>;
Result<void> download(const Download& request, const BodyReceiver& take, unsigned& status, Answerer* answerer);

}  // namespace quorate::cli::backup
