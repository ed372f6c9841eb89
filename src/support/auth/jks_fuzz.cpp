// Checks that arbitrary bytes never crash the JKS parser. Keys are recovered without checking the checksum, because a
// fuzzer cannot produce a valid one.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/auth/jks.hpp"
#include "support/auth/key_store.hpp"
#include "support/base/ensure.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace quorate;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto entries = auth::parse_jks(bytes);
  if (!entries) {
    ensure(!entries.error().message.empty(), "every error has a message");
    return 0;
  }
  std::size_t used = 0;
  for (const auth::JksEntry& entry : *entries) {
    (void)auth::recover_jks_key(entry.protected_key, "changeit");
    used += entry.protected_key.size();
    for (const std::string_view certificate : entry.certificates) {
      used += certificate.size();
    }
  }
  ensure(used < size, "the entries are parts of the file");
  (void)auth::decode_key_store(bytes, "changeit");
  (void)auth::decode_trust_store(bytes, "");
  return 0;
}
