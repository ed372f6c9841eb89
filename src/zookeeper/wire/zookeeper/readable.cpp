#include "zookeeper/wire/zookeeper/readable.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "support/base/ensure.hpp"
#include "support/base/utf8.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::wire {

ByteView with_readable_acls(ByteView body, const DecodeScratch& scratch, std::string& storage) {
  std::size_t copied = 0;
  std::string mended;
  for (const tree::AclEntry& entry : scratch.acl_entries) {
    for (const std::string_view text : {entry.identity.scheme, entry.identity.id}) {
      const std::string_view readable = as_utf8(text, mended);
      if (readable.data() == text.data()) {
        continue;
      }
      const auto begin = static_cast<std::size_t>(text.data() - body.data());
      ensure(begin >= copied + sizeof(std::int32_t) && begin + text.size() <= body.size(),
             "ACLs were decoded from this body, in its order");
      if (copied == 0) {
        storage.clear();
      }
      storage.append(body, copied, begin - sizeof(std::int32_t) - copied);
      Writer(storage).write_string(readable);
      copied = begin + text.size();
    }
  }
  if (copied == 0) {
    return body;
  }
  storage.append(body, copied);
  return storage;
}

}  // namespace quorate::wire
