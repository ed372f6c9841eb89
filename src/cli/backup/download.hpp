#pragma once

// One blocking HTTP request whose answer is passed on in pieces, so that its size does not matter.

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
  std::shared_ptr<const client::TlsConnector> tls;  // Null: plain HTTP.
  std::int64_t connect_ms = 10'000;
  std::int64_t silence_ms = 90'000;  // Longer than the server's pauses between signs of progress.
  std::string target{};
  std::optional<std::string> post{};  // The body of a POST. Without one, the request is a GET.
  bool is_json = false;               // That body is.
  std::string authorization{};        // The value of that header; it must contain no control characters.
  bool takes_any_status = false;      // The body of a refusal goes to `take` as well, and is no error.
};

// Gives the body of a 200 response to `take`, whose errors end the download and are returned. Any other status is an
// error (refused) with the beginning of its body. A body that is cut short is an error too. `status` gets the status
// of the answer, or 0 if there was none.
using BodyReceiver = std::function<Result<void>(std::string_view)>;
Result<void> download(const Download& request, const BodyReceiver& take, unsigned& status);

}  // namespace quorate::cli::backup
