#include "zookeeper/replica/common/prefetch.hpp"

#include <cstdint>

#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::replica {

void add_reads(tree::PathPrefetch& prefetch, ByteView input, std::size_t reads_max) {
  constexpr std::size_t prefix_bytes = sizeof(std::int32_t);
  for (; reads_max > 0 && input.size() >= prefix_bytes; --reads_max) {
    const std::int32_t length = wire::Reader(input).read_int();
    if (length < 0 || static_cast<std::size_t>(length) > input.size() - prefix_bytes) {
      return;
    }
    wire::Reader reader(input.substr(prefix_bytes, static_cast<std::size_t>(length)));
    input.remove_prefix(prefix_bytes + static_cast<std::size_t>(length));
    reader.read_int();  // The xid.
    const wire::OpcodeInfo* info = wire::find_opcode(reader.read_int());
    if (info == nullptr || info->op_class != wire::OpClass::read) {
      return;  // Stop at the first request that is not a read, because the reads behind it may not run yet.
    }
    prefetch.add(reader.read_string());
  }
}

void prefetch_reads(const tree::Tree& tree, ByteView frames) {
  if (tree::PathPrefetch::is_worthwhile(tree)) {
    tree::PathPrefetch prefetch(tree);
    add_reads(prefetch, frames, tree::PathPrefetch::paths_max);
    prefetch.finish();
  }
}

}  // namespace quorate::replica
