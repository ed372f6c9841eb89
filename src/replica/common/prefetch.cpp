#include "replica/common/prefetch.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "wire/entry/command.hpp"
#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::replica {

void prefetch_writes(const tree::Tree& tree, std::span<const raft::Entry> entries) {
  tree::PathPrefetch prefetch(tree);
  if (entries.size() < 2 || !prefetch.is_worthwhile()) {
    return;
  }
  for (const raft::Entry& entry : entries.first(std::min(entries.size(), tree::PathPrefetch::paths_max))) {
    if (entry.kind != raft::EntryKind::command) {
      continue;
    }
    // Every write but multi begins with its path. The tree prefetches for a multi.
    const std::string_view path = wire::Reader(wire::peek_client_request(entry.command.view())).read_string();
    if (path.starts_with('/')) {
      prefetch.add(path);
    }
  }
  prefetch.finish();
}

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
      return;  // What follows a write waits for it.
    }
    prefetch.add(reader.read_string());
  }
}

void prefetch_reads(const tree::Tree& tree, ByteView frames) {
  if (tree::PathPrefetch prefetch(tree); prefetch.is_worthwhile()) {
    add_reads(prefetch, frames, tree::PathPrefetch::paths_max);
    prefetch.finish();
  }
}

}  // namespace quorate::replica
