#include "zookeeper/dump/dump_images.hpp"

#include <fmt/format.h>
#include <utility>
#include <vector>

#include "support/base/excerpt.hpp"
#include "zookeeper/dump/notation.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::dump {

zk::Result<DumpImages> read_images(const TextSource& source, const ImageOptions& options) {
  zk::Result<std::vector<DumpedZnode>> dumped = parse_dump(source, options.request_bytes_max);
  if (!dumped) {
    return std::unexpected(dumped.error());
  }
  derive_counters(*dumped);
  DumpImages images;
  for (DumpedZnode& znode : *dumped) {
    if (znode.is_ephemeral) {
      ++images.skipped_ephemerals;
      continue;
    }
    std::string path = history::rebased(znode.path, "/", options.root);
    if (options.with_stats && !znode.stat) {
      return zk::error(zk::Code::bad_arguments,
                       excerpt(path) + " has no version in the dump; dump it again with --keep-stats");
    }
    if (options.with_counters && znode.counter > tree::RaiseCounter::wide_max) {
      return zk::error(zk::Code::bad_arguments,
                       fmt::format("the sequence counter of {} may be {}, and Quorate's end at {}. {}", excerpt(path),
                                   znode.counter, tree::RaiseCounter::wide_max, exact_counter_advice));
    }
    images.has_stats = images.has_stats || znode.stat;
    const DumpedStat stat = options.with_stats ? znode.stat.value_or(DumpedStat{}) : DumpedStat{};
    if (!options.with_acls) {
      znode.acl.clear();
    }
    for (const zk::AclEntry& entry : znode.acl) {
      if (const zk::Result<void> valid = check_digest_id(entry);
          !valid && options.checks_hashes && images.not_a_hash.empty()) {
        images.not_a_hash = excerpt(path) + ": " + valid.error().message;
      }
    }
    const zk::ZnodeKind kind = znode.ttl_ms > 0 ? zk::ZnodeKind::ttl : zk::ZnodeKind::persistent;
    const auto added =
        images.znodes.emplace_hint(images.znodes.end(), std::move(path),
                                   zk::ZnodeImage{.data = std::move(znode.data),
                                                  .is_null = znode.is_null,
                                                  .acl = std::move(znode.acl),
                                                  .kind = znode.is_container ? zk::ZnodeKind::container : kind,
                                                  .ttl_ms = znode.ttl_ms,
                                                  .czxid = stat.czxid,
                                                  .ctime = stat.ctime,
                                                  .mtime = stat.mtime,
                                                  .version = stat.version});
    added->second.set_counter(options.with_counters ? znode.counter : 0);
  }
  return images;
}

}  // namespace quorate::dump
