#include "zookeeper/replica/state/lookahead.hpp"

#include <algorithm>
#include <string_view>

#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {

[[gnu::flatten]] void Lookahead::prepare(const tree::Tree& tree, std::span<const raft::Entry> entries) {
  clear();
  if (entries.size() < 2 || !tree::PathPrefetch::is_worthwhile(tree)) {
    return;
  }
  first_ = entries.front().index;
  count_ = std::min(entries.size(), entries_max);
  for (std::size_t at = 0; at < count_; ++at) {
    const ByteView bytes = entries[at].command.view();
    Prepared& prepared = prepared_[at];
    const bool is_decoded = entries[at].kind == raft::EntryKind::command &&
                            wire::decode_command(bytes, prepared.identities, prepared.command).has_value();
    prepared.bytes = is_decoded ? bytes.data() : nullptr;
    // Every write request except a multi begins with its path. A multi is skipped, because the tree prefetches its
    // paths itself.
    const bool has_path = is_decoded && prepared.command.kind == wire::CommandKind::client_request &&
                          prepared.command.opcode != wire::Opcode::multi;
    tree.prefetch(has_path ? wire::Reader(prepared.command.request).read_string() : std::string_view(), prepared.hint);
  }
  for (const Prepared& prepared : std::span(prepared_).first(count_)) {
    tree.prefetch(prepared.hint);
  }
}

}  // namespace quorate::replica
