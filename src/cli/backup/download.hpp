#pragma once

// A blocking HTTP request that streams the response body to a callback, so that the body can have any size.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "client/io/tls_connector.hpp"
#include "net/address.hpp"

namespace quorate::cli::backup {

struct Download {
  net::HostPort server;
  std::shared_ptr<const client::TlsConnector> tls;  // Null for plain HTTP.
  std::int64_t connect_ms = 10'000;
  std::int64_t silence_ms = 90'000;  // The read timeout. It exceeds the interval of the server's 102 responses.
  std::string target{};
  std::optional<std::string> post{};  // The body of a POST. Without one, the request is a GET.
  bool is_json = false;               // Whether `post` is JSON.
  std::string authorization{};        // The value of the Authorization header, without control characters.
  bool takes_any_status = false;      // Treat every status like 200, and pass its body to `take`.
};

// Gives the body of a 200 response to `take`, whose errors end the download and are returned. Any other status is an
// error (refused) with the beginning of its body. A body that is cut short is an error too. `status` gets the status
// of the answer, or 0 if there was none.
using BodyReceiver = std::function<Result<void>(std::string_view)>;
Result<void> download(const Download& request, const BodyReceiver& take, unsigned& status);

}  // namespace quorate::cli::backup
