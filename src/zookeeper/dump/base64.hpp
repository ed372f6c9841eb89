#pragma once

// Base64 with padding (RFC 4648, section 4), for binary data in JSON and in the shell.

#include <optional>
#include <string>
#include <string_view>

namespace quorate::dump {

[[nodiscard]] std::string to_base64(std::string_view bytes);

// Returns nothing unless `text` is canonical base64, exactly as to_base64() writes it.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

}  // namespace quorate::dump
