#include "zookeeper/migrate/snapshot_file.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "support/base/ensure.hpp"
#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/tree/store/session_table.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {

namespace {

constexpr std::int32_t snapshot_magic = 0x5a4b534e;
constexpr std::int32_t snapshot_version = 2;
// Marks a snapshot that Quorate exported. It replaces the header's database id, which ZooKeeper writes as -1 and never
// reads.
constexpr std::string_view export_mark = "QUORATEX";
constexpr std::size_t export_mark_offset = 8;
constexpr std::int64_t open_acl_id = -1;
constexpr std::size_t table_row_bytes_min = 12;  // Applies to both the session table and the ACL table.
constexpr std::size_t last_zxid_section_bytes = 21;

class SnapshotReader {
 public:
  SnapshotReader(ByteView bytes, DataTree& tree) : bytes_(bytes), reader_(bytes), tree_(tree) {}

  Result<std::optional<RecordedDigest>> read() {
    if (reader_.read_int() != snapshot_magic || reader_.read_int() != snapshot_version) {
      return damage(0, "it does not begin like a ZooKeeper snapshot");
    }
    (void)reader_.read_long();
    if (Result<void> znodes = read_contents(); !znodes) {
      return std::unexpected(znodes.error());
    }
    std::optional<RecordedDigest> recorded;
    bool is_sealed = read_seal();
    if (is_sealed && reader_.remaining() > last_zxid_section_bytes) {
      recorded = read_digest();
      is_sealed = read_seal();
    }
    if (is_sealed && reader_.remaining() > 0) {
      (void)reader_.read_long();  // Skip the last zxid. ZooKeeper also ignores it and uses the file name.
      is_sealed = read_seal();
    }
    if (!is_sealed || reader_.remaining() > 0) {
      return damage(reader_.position(), is_sealed ? "unknown bytes follow its end" : "the checksum does not match");
    }
    return recorded;
  }

  Result<void> read_contents() {
    read_tables();
    return read_znodes();
  }

 private:
  [[nodiscard]] std::unexpected<Error> damage(std::size_t offset, std::string_view what) const {
    return failure(ErrorCode::corrupt,
                   fmt::format("offset {}: {}", offset, reader_.ok() ? what : "it is incomplete or a length is wrong"));
  }

  void read_tables() {
    for (std::int32_t left = reader_.read_count(table_row_bytes_min); left > 0; --left) {
      const std::int64_t id = reader_.read_long();
      tree_.open_session(id, reader_.read_int());
    }
    for (std::int32_t left = reader_.read_count(table_row_bytes_min); left > 0 && reader_.ok(); --left) {
      const std::int64_t id = reader_.read_long();
      acls_[id] = tree_.read_acl(reader_);
    }
    acls_[open_acl_id] = tree::open_acl;
  }

  Result<void> read_znodes() {
    for (;;) {
      const std::size_t offset = reader_.position();
      const std::string_view path = reader_.read_string();
      if (path == "/") {
        return tree_.znodes().empty() ? damage(offset, "it has no root") : Result<void>{};
      }
      const ByteView data = reader_.read_buffer();
      const auto acl = acls_.find(reader_.read_long());
      const StoredStat stat = wire::read_stored_stat(reader_);
      if (!reader_.ok()) {
        return damage(offset, "");
      }
      if (const Result<void> added = tree_.add(path, data, acl == acls_.end() ? unknown_acl : acl->second, stat);
          !added) {
        return damage(offset, added.error().message);
      }
    }
  }

  std::optional<RecordedDigest> read_digest() {
    const std::int64_t zxid = reader_.read_long();
    const std::int32_t version = reader_.read_int();
    if (version < digest_version) {
      (void)reader_.read_string();
      return std::nullopt;
    }
    const auto digest = static_cast<std::uint64_t>(reader_.read_long());
    return version == digest_version && zxid != 0 ? std::optional(RecordedDigest{zxid, digest}) : std::nullopt;
  }

  bool read_seal() {
    sum_ = adler(bytes_.substr(summed_, reader_.position() - summed_), sum_);
    summed_ = reader_.position();
    return reader_.read_long() == std::int64_t{sum_} && reader_.read_string() == "/";
  }

  ByteView bytes_;
  wire::Reader reader_;
  DataTree& tree_;
  std::map<std::int64_t, tree::AclId> acls_;
  std::uint32_t sum_ = 1;
  std::size_t summed_ = 0;
};

class SnapshotExport {
 public:
  SnapshotExport(std::span<const tree::SnapshotItem> items, const std::function<Result<void>(ByteView)>& write)
      : write_(write) {
    for (const tree::SnapshotItem& item : items) {
      if (const auto* znode = std::get_if<tree::ZnodeImage>(&item)) {
        if (znode->slot == znode->parent) {
          root_ = znode;
        } else {
          children_.push_back(znode);
        }
      } else if (const auto* session = std::get_if<tree::SessionImage>(&item)) {
        sessions_.push_back(session);
      } else if (const auto* acl = std::get_if<tree::AclImage>(&item); acl != nullptr && acl->id != tree::open_acl) {
        acls_.push_back(acl);
      }
    }
    ensure(root_ != nullptr, "every tree has a root");
    std::ranges::sort(children_, {},
                      [](const tree::ZnodeImage* znode) { return std::pair(znode->parent, znode->slot); });
  }

  Result<void> run() {
    out_.write_int(snapshot_magic);
    out_.write_int(snapshot_version);
    out_.write_long(wire::Reader(export_mark).read_long());
    write_tables();
    write_znodes();
    out_.write_string("/");
    // Write none of the optional trailing sections. ZooKeeper 3.9 accepts a file without them, but otherwise they must
    // match its settings. The digest section would also depend on the charset of the JVM that checks it.
    seal();
    flush();
    return outcome_;
  }

 private:
  void write_tables() {
    out_.write_int(static_cast<std::int32_t>(sessions_.size()));
    for (const tree::SessionImage* session : sessions_) {
      out_.write_long(raw(session->id));
      out_.write_int(tree::Session{.timeout_ms = session->timeout_ms}.expiry_ms());
    }
    out_.write_int(static_cast<std::int32_t>(acls_.size()));
    for (const tree::AclImage* acl : acls_) {
      out_.write_long(std::to_underlying(acl->id));
      wire::write_stored_acl(out_, acl->acl);
    }
  }

  // Depth first, without recursion: a tree may be half a million levels deep.
  void write_znodes() {
    constexpr std::size_t piece_bytes = 1U << 20;
    std::string path;
    // Each znode is paired with the length of its parent's path.
    std::vector<std::pair<const tree::ZnodeImage*, std::size_t>> pending{{root_, 0}};
    while (!pending.empty() && outcome_) {
      const auto [znode, parent_length] = pending.back();
      pending.pop_back();
      path.resize(parent_length);
      path.append(znode == root_ ? "" : "/").append(znode->name);
      write_znode(path, *znode);
      for (const auto* child : std::ranges::equal_range(children_, znode->slot, {}, &tree::ZnodeImage::parent)) {
        pending.emplace_back(child, path.size());
      }
      if (buffer_.size() >= piece_bytes) {
        flush();
      }
    }
  }

  void write_znode(std::string_view path, const tree::ZnodeImage& znode) {
    if (znode.create_counter > INT32_MAX) {
      outcome_ = failure(
          ErrorCode::refused,
          fmt::format("the sequence counter of {} is {}, and ZooKeeper's end at {}. Nothing was exported. If its "
                      "applications can begin at 0 again, delete that znode and create it again",
                      path.empty() ? "/" : path, znode.create_counter, INT32_MAX));
    }
    const StoredStat stat{.czxid = raw(znode.czxid),
                          .mzxid = raw(znode.mzxid),
                          .ctime = raw(znode.ctime),
                          .mtime = raw(znode.mtime),
                          .version = znode.version,
                          .cversion = static_cast<std::int32_t>(znode.create_counter),
                          .aversion = znode.aversion,
                          .owner = znode.owner,
                          .pzxid = raw(znode.pzxid)};
    out_.write_string(path);
    out_.write_buffer(znode.data);
    out_.write_long(znode.acl == tree::open_acl ? open_acl_id : std::int64_t{std::to_underlying(znode.acl)});
    wire::write_stored_stat(out_, stat);
  }

  void seal() {
    flush();
    out_.write_long(sum_);
    out_.write_string("/");
  }

  void flush() {
    sum_ = adler(buffer_, sum_);
    if (outcome_) {
      outcome_ = write_(buffer_);
    }
    buffer_.clear();
  }

  const std::function<Result<void>(ByteView)>& write_;
  const tree::ZnodeImage* root_ = nullptr;
  std::vector<const tree::ZnodeImage*> children_;  // Ordered by parent.
  std::vector<const tree::SessionImage*> sessions_;
  std::vector<const tree::AclImage*> acls_;
  std::string buffer_;
  wire::Writer out_{buffer_};
  std::uint32_t sum_ = 1;
  Result<void> outcome_;
};

}  // namespace

Result<std::optional<RecordedDigest>> read_snapshot(ByteView bytes, DataTree& tree) {
  return SnapshotReader(bytes, tree).read();
}

Result<void> read_snapshot_stream(ByteView bytes, DataTree& tree) {
  return SnapshotReader(bytes, tree).read_contents();
}

bool is_export(ByteView bytes) {
  return bytes.size() > export_mark_offset && bytes.substr(export_mark_offset).starts_with(export_mark);
}

Result<void> write_snapshot(std::span<const tree::SnapshotItem> items,
                            const std::function<Result<void>(ByteView)>& write) {
  return SnapshotExport(items, write).run();
}

}  // namespace quorate::migrate
