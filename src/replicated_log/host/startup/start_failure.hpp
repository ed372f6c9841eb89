#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

namespace quorate::host {

// The reason why a start has failed.
struct StartFailure {
  enum class Kind : std::uint8_t {
    stopped,       // A shutdown was requested.
    new_lines,     // The server lines changed while the start waited for other servers.
    unusable,      // The directory is unwritable, locked, or not meant for this server and these settings.
    damaged,       // Acknowledged writes may be missing.
    newer_format,  // A newer version wrote the data.
    diverged,      // The server's state differs from the cluster's.
  };
  Kind kind{};
  std::string message;  // The explanation for the operator.
};

inline std::unexpected<StartFailure> start_failure(StartFailure::Kind kind, std::string message) {
  return std::unexpected(StartFailure{.kind = kind, .message = std::move(message)});
}

template <class T>
using Started = std::expected<T, StartFailure>;

}  // namespace quorate::host
