#pragma once

#include <string>

#include "client/load/channel.hpp"

namespace quorate::cli {

// The answer to a four-letter word; empty: none within a second, or three with TLS. If TLS is why, `tls_failure` gets
// the reason.
[[nodiscard]] std::string ask_word(const client::Destination& server, const std::string& word,
                                   std::string* tls_failure = nullptr);

}  // namespace quorate::cli
