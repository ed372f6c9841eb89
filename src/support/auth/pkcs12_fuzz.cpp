// Checks that arbitrary bytes never crash the PKCS12 parser. The seeds include stores without a MAC and without
// encryption, so that the fuzzer can mutate their entries.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/auth/key_store.hpp"
#include "support/auth/pkcs12.hpp"
#include "support/base/ensure.hpp"

namespace {

// Whether the input seems to contain a salt followed by an iteration count of 65,536 or more. Opening such a store is
// slow by design.
bool asks_for_many_iterations(const std::uint8_t* data, std::size_t size) {
  constexpr std::uint8_t octet_string = 4;
  constexpr std::uint8_t integer = 2;
  for (std::size_t at = 0; at + 1 < size; ++at) {
    const std::size_t next = at + 2 + data[at + 1];
    if (data[at] == octet_string && next + 1 < size && data[next] == integer && data[next + 1] > 2) {
      return true;
    }
  }
  return false;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace quorate;
  if (asks_for_many_iterations(data, size)) {
    return -1;
  }
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const std::string password : {"changeit", ""}) {
    const auto entries = auth::parse_pkcs12(bytes, password, 1);
    if (!entries) {
      ensure(!entries.error().message.empty(), "every error has a message");
      continue;
    }
    for (std::size_t at = 0; at < entries->keys.size(); ++at) {
      ensure(at == 0 || !entries->keys[at].key, "no more keys are decrypted than were asked for");
      (void)entries->certificate_of(entries->keys[at]);
    }
    for (const auth::Pkcs12Entries::Certificate& each : entries->certificates) {
      ensure(each.certificate != nullptr, "a store that is read has no empty certificates");
    }
    const auto keys = auth::decode_key_store(bytes, password);
    ensure(!keys || keys->contains("PRIVATE KEY-----"), "a key store has a key");
    const auto trusted = auth::decode_trust_store(bytes, password);
    ensure(!trusted || !trusted->contains("PRIVATE KEY-----"), "no key gets into a trust store");
    (void)auth::count_untrusted_authorities({.bytes = std::string(bytes), .password = password});
  }
  return 0;
}
