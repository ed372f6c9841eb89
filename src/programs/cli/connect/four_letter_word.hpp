#pragma once

#include <string>

#include "zookeeper/client/load/channel.hpp"

namespace quorate::cli {

// Sends a four-letter word and returns the answer. Returns an empty string if none arrives within one second, or three
// with TLS. If TLS failed, the reason is stored in `tls_failure`.
[[nodiscard]] std::string ask_word(const client::Destination& server, const std::string& word,
                                   std::string* tls_failure = nullptr);

}  // namespace quorate::cli
