#include "zookeeper/migrate/live/source_copy.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "support/base/limits.hpp"
#include "support/base/text.hpp"
#include "zookeeper/migrate/conversion.hpp"
#include "zookeeper/migrate/log_file.hpp"
#include "zookeeper/migrate/snapshot_file.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/quota.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::migrate {
namespace {

// Creates placeholder sessions for ephemerals whose session ZooKeeper has lost. ZooKeeper keeps such znodes and
// includes them in its digest, so Quorate must keep them too. The placeholder sessions expire right after the switch.
void adopt_orphans(DataTree& data) {
  constexpr std::int32_t timeout_ms = 1;
  for (const Znode& znode : data.znodes()) {
    const std::int64_t owner = znode.stat.owner;
    const auto top = static_cast<std::uint64_t>(owner) >> 40U;
    if (!znode.is_deleted && owner != 0 && top != 0x800000 && top != 0xFF0000 && !data.sessions().contains(owner)) {
      data.open_session(owner, timeout_ms);
    }
  }
}

// Checks that each znode, with its path and ACL, fits into one log entry.
Result<void> check_item_sizes(const DataTree& data) {
  std::vector<std::size_t> acl_bytes(data.acls().id_end());
  data.acls().for_each([&acl_bytes](tree::AclId id, tree::AclView acl) {
    std::string bytes;
    wire::Writer writer(bytes);
    wire::write_stored_acl(writer, acl);
    acl_bytes[std::to_underlying(id)] = bytes.size();
  });
  for (const Znode& znode : data.znodes()) {
    if (!znode.is_deleted && znode.path.size() + znode.data.size() + acl_bytes[std::to_underlying(znode.acl)] >
                                 limits::frame_bytes_ceiling) {
      return failure(ErrorCode::refused, fmt::format("{} is larger than Quorate's limit of {} MiB",
                                                     printable(znode.path), limits::frame_bytes_ceiling >> 20U));
    }
  }
  return {};
}

// Describes how the tree differs from `item`, or returns nullptr. Fields that differ even among ZooKeeper's own servers
// are ignored.
const char* difference_of(const wire::MigrationItem& item, const tree::Tree& tree) {
  if (item.session != 0) {
    const tree::Session* session = tree.sessions().find(SessionId{item.session});
    return session == nullptr                                    ? "is missing from the copy"
           : session->timeout_ms != std::max(item.timeout_ms, 1) ? "has another timeout in the copy"
                                                                 : nullptr;
  }
  const std::optional<tree::StoredZnode> own = tree::Mirror::find(tree, item.path);
  if (!own) {
    return "is missing from the copy";
  }
  if (!std::ranges::equal(own->acl, item.znode.acl)) {
    return "has another ACL in the copy";
  }
  if (item.path == tree::members_path) {
    return nullptr;
  }
  const bool is_statistics =
      item.path.starts_with(tree::quota_root_path) && tree::name_of(item.path) == tree::quota_stats_name;
  if (!is_statistics && (own->data != item.znode.data || is_null(own->data) != is_null(item.znode.data))) {
    return "has other data in the copy";
  }
  return own->stat == item.znode.stat ? nullptr : "has another stat in the copy";
}

}  // namespace

Result<void> SourceCopy::build(const LoadOptions& options) {
  loaded_.tree = std::make_unique<DataTree>(options.secret);
  loaded_.snapshot = "the leader's snapshot";
  DataTree& data = *loaded_.tree;
  if (!snapshot_.empty()) {
    if (const Result<void> read = read_snapshot_stream(data.adopt(std::move(snapshot_)), data); !read) {
      return failure(ErrorCode::corrupt, "the leader's snapshot is malformed at " + read.error().message);
    }
  }
  data.add_system_znodes();
  for (const std::string& transaction : std::exchange(transactions_, {})) {
    const wire::TransactionHeader header = *wire::decode_transaction_header(transaction);
    const LogRecord record{.session = header.session,
                           .stamp = header.stamp,
                           .type = std::to_underlying(header.type),
                           .body = ByteView(transaction).substr(wire::TransactionHeader::bytes)};
    if (const Result<Applied> applied = apply_transaction(record, data); !applied) {
      return std::unexpected(applied.error());
    }
    zxid_ = header.stamp.zxid;
  }
  data.prune();
  if (!data.missing_parents().empty()) {
    return failure(ErrorCode::corrupt, "the leader's snapshot lacks " + printable(*data.missing_parents().begin()));
  }
  loaded_.last_zxid = zxid_;
  // The zxids in the stat of /zookeeper/config hold the configuration's version, which may be ahead of the last
  // transaction. Cap them at that transaction's zxid.
  if (Znode* config = data.find(tree::members_path)) {
    for (std::int64_t* zxid : {&config->stat.czxid, &config->stat.mzxid, &config->stat.pzxid}) {
      *zxid = std::min(*zxid, zxid_);
    }
  }
  adopt_orphans(data);
  const Result<void> normalized = normalize(loaded_, options);
  session_ = data.sessions().begin();
  return normalized ? check_item_sizes(data) : normalized;
}

bool SourceCopy::is_walked() const {
  return position_ == loaded_.tree->znodes().size();
}

unsigned SourceCopy::percent() const {
  return static_cast<unsigned>(100 * position_ / loaded_.tree->znodes().size());
}

std::optional<wire::MigrationItem> SourceCopy::next_item() {
  const DataTree& data = *loaded_.tree;
  if (session_ != data.sessions().end()) {
    const auto [id, timeout_ms] = *session_++;
    return wire::MigrationItem{.session = id, .timeout_ms = timeout_ms};
  }
  const Znode& znode = data.znodes()[position_++];
  if (znode.is_deleted) {
    return std::nullopt;
  }
  ++znodes_;
  const tree::AclView acl = znode.acl == tree::open_acl ? tree::AclView() : data.acls().entries(znode.acl);
  return wire::MigrationItem{.path = znode.path.empty() ? "/" : znode.path,
                             .znode = {.data = znode.data, .acl = acl, .stat = znode.stat}};
}

void SourceCopy::write_items(std::string& out, std::size_t bytes) {
  wire::Writer writer(out);
  while (!is_walked() && out.size() < bytes) {
    const std::size_t before = out.size();
    if (const std::optional<wire::MigrationItem> item = next_item()) {
      wire::write_migration_item(writer, *item);
    }
    if (before > 0 && out.size() > limits::frame_bytes_ceiling) {
      out.resize(before);  // The last item, which must be a large znode, does not fit. Leave it for the next payload.
      --position_;
      return;
    }
  }
}

std::optional<std::string> SourceCopy::compare(const tree::Tree& tree, std::size_t count) {
  for (; count > 0 && !is_walked(); --count) {
    const std::optional<wire::MigrationItem> item = next_item();
    if (const char* difference = item ? difference_of(*item, tree) : nullptr) {
      return fmt::format("{} {}", item->session != 0 ? "session " + hex_id(item->session) : printable(item->path),
                         difference);
    }
  }
  const std::size_t sessions = loaded_.tree->sessions().size();
  if (is_walked() && (znodes_ != tree.znode_count() || sessions != tree.sessions().size())) {
    return fmt::format("the copy has {} znodes and {} sessions, and ZooKeeper has {} and {}", tree.znode_count(),
                       tree.sessions().size(), znodes_, sessions);
  }
  return std::nullopt;
}

}  // namespace quorate::migrate
