// Checks that any text either parses or fails with a line number, and that any text round-trips as a quoted value.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/auth/jaas.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text_encoding.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace quorate;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (size > auth::jaas_bytes_max / 4) {
    return 0;
  }
  const Result<auth::JaasFile> file = auth::parse_jaas(text, {{"user.home", "/home/bob"}});
  ensure(file || file.error().message.starts_with("line ") || !decode_text(text),
         "an error names its line or the encoding");
  if (text.contains("${") || text.contains('\0')) {  // A file with a NUL is refused.
    return 0;
  }
  std::string quoted;
  for (const char c : text) {
    quoted.append(c == '"' || c == '\\' || c == '\n' || c == '\r' ? "\\" : "").push_back(c);
  }
  const Result<auth::JaasFile> again = auth::parse_jaas("S { M required v=\"" + quoted + "\"; };");
  ensure(again && again->sections[0].modules[0].option("v") == text, "a quoted value is read as it was written");
  return 0;
}
