#include "zookeeper/migrate/conversion.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <utility>
#include <vector>

#include "support/base/display/visible.hpp"
#include "support/base/limits.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/digest.hpp"
#include "zookeeper/tree/quota.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::migrate {

namespace {

std::string path_in_message(const Znode& znode) {
  return znode.path.empty() ? "/" : printable(znode.path);
}

// Converts TTLs in the format of ZooKeeper 3.5.3 and removes the ephemerals of ended sessions, so that Quorate reads
// every owner field as ZooKeeper does (zookeeper-files.md 1.2, 5.5).
Result<void> normalize_owners(Loaded& loaded, const LoadOptions& options) {
  DataTree& data = *loaded.tree;
  std::set<std::int64_t> ended;
  for (Znode& znode : data.znodes()) {
    std::int64_t& owner = znode.stat.owner;
    if (znode.is_deleted || owner == 0 || owner == tree::container_owner) {
      continue;
    }
    if (znode.path.empty() || tree::is_protected(znode.path)) {
      return failure(ErrorCode::corrupt, path_in_message(znode) + " is not persistent");
    }
    const auto top = static_cast<std::uint64_t>(owner) >> 40U;
    if (data.sessions().contains(owner)) {
      continue;
    }
    if (top == 0x800000 && options.has_353_ttls) {
      owner = tree::ttl_owner(owner & tree::ttl_bits);
    } else if (top == 0x800000) {
      return failure(ErrorCode::refused, fmt::format("{} is a TTL znode in the format of ZooKeeper 3.5.3: set "
                                                     "emulate353TTLNodes=true",
                                                     path_in_message(znode)));
    } else if (top != 0xFF0000) {
      ended.insert(owner);
    }
  }
  for (const std::int64_t session : ended) {
    data.close_session(session, loaded.last_zxid);
  }
  if (!ended.empty()) {
    loaded.warnings.push_back(fmt::format(
        "{} ended sessions had left ephemeral znodes behind, which are removed as ZooKeeper would", ended.size()));
  }
  return {};
}

Result<void> check_znodes(Loaded& loaded) {
  const std::deque<Znode>& znodes = loaded.tree->znodes();
  for (const Znode& znode : znodes) {
    if (znode.is_deleted) {
      continue;
    }
    if (std::max(znode.path.size(), znode.data.size()) > limits::frame_bytes_ceiling) {
      return failure(ErrorCode::refused, fmt::format("{} is larger than Quorate's limit of {} MiB",
                                                     path_in_message(znode), limits::frame_bytes_ceiling >> 20U));
    }
    const Znode& parent = znodes[znode.parent];
    const bool is_system = znode.path.empty() || tree::is_protected(znode.path);
    const bool is_possible = znode.stat.czxid <= znode.stat.mzxid && !(is_system && znode.stat.owner != 0) &&
                             !parent.is_deleted && !loaded.tree->is_ephemeral(parent);
    if (!is_possible) {
      return failure(ErrorCode::corrupt,
                     fmt::format("{} has an impossible stat, or is the child of an ephemeral", path_in_message(znode)));
    }
  }
  return {};
}

Result<void> close_unknown_acls(Loaded& loaded, const LoadOptions& options) {
  const tree::AclEntry nothing{.permissions = 0, .identity = {.scheme = "world", .id = "anyone"}};
  std::size_t count = 0;
  std::string first;
  for (Znode& znode : loaded.tree->znodes()) {
    if (!znode.is_deleted && znode.acl == unknown_acl) {
      first = count++ == 0 ? path_in_message(znode) : first;
      znode.acl = loaded.tree->acls().intern({&nothing, 1});
    }
  }
  if (count == 0) {
    return {};
  }
  return loaded.lose(options, fmt::format("the ACLs of {} znodes, {} among them, are in neither {} nor the logs: they "
                                          "would be lost, and only the super user would have access",
                                          count, first, loaded.snapshot));
}

// Recomputes the quota stats znodes, as ZooKeeper does after loading (zookeeper-files.md 5.6).
void recount_quotas(DataTree& data) {
  std::deque<Znode>& znodes = data.znodes();
  std::vector<std::pair<std::int64_t, std::int64_t>> totals;  // Count and bytes of each subtree.
  for (Znode& znode : znodes) {
    if (znode.is_deleted || !znode.path.starts_with(tree::quota_root_path) ||
        tree::name_of(znode.path) != tree::quota_stats_name) {
      continue;
    }
    const std::string_view subject = tree::quota_subject(tree::parent_of(znode.path));
    if (is_null(subject)) {
      continue;
    }
    if (totals.empty()) {
      totals.resize(znodes.size());
      for (std::size_t position = znodes.size(); position-- > 0;) {
        if (const Znode& each = znodes[position]; !each.is_deleted) {
          totals[position].first += 1;
          totals[position].second += static_cast<std::int64_t>(each.data.size());
          totals[each.parent].first += position > 0 ? totals[position].first : 0;
          totals[each.parent].second += position > 0 ? totals[position].second : 0;
        }
      }
    }
    const std::optional<std::uint32_t> top = data.position_of(subject);
    znode.data = data.keep(tree::QuotaText(top ? totals[*top].first : 0, top ? totals[*top].second : 0).text());
  }
}

tree::ZnodeImage image_of(const Znode& znode, std::uint32_t position, std::uint64_t key) {
  return {.slot = tree::Slot{position},
          .parent = tree::Slot{znode.parent},
          .key = key,
          .name = position == 0 ? std::string_view() : tree::name_of(znode.path),
          .data = znode.data,
          .acl = znode.acl,
          .czxid = Zxid{znode.stat.czxid},
          .mzxid = Zxid{znode.stat.mzxid},
          .pzxid = Zxid{znode.stat.pzxid},
          .ctime = WallTime{znode.stat.ctime},
          .mtime = WallTime{znode.stat.mtime},
          .version = znode.stat.version,
          .aversion = znode.stat.aversion,
          .create_counter = znode.stat.cversion,
          .owner = znode.stat.owner};
}

std::uint64_t digest_terms(const tree::ZnodeImage& image, const tree::AclTable& acls) {
  return tree::data_term(image.key, image.data) + tree::stat_term({.key = image.key,
                                                                   .czxid = image.czxid,
                                                                   .mzxid = image.mzxid,
                                                                   .pzxid = image.pzxid,
                                                                   .ctime = image.ctime,
                                                                   .mtime = image.mtime,
                                                                   .version = image.version,
                                                                   .aversion = image.aversion,
                                                                   .create_counter = image.create_counter,
                                                                   .owner = image.owner,
                                                                   .acl_hash = acls.content_hash(image.acl)});
}

// The highest zxid that the state mentions.
std::int64_t highest_zxid(const Loaded& loaded) {
  const StoredStat& config = loaded.tree->find(tree::members_path)->stat;
  return std::max({loaded.last_zxid, config.mzxid, config.pzxid});
}

}  // namespace

Result<void> normalize(Loaded& loaded, const LoadOptions& options) {
  loaded.tree->add_system_znodes();
  if (epoch_of(highest_zxid(loaded)) > wire::last_usable_epoch) {
    return failure(ErrorCode::refused, "no zxids are left above ZooKeeper's last one");
  }
  if (loaded.tree->sessions().contains(0) || loaded.tree->sessions().contains(tree::container_owner)) {
    return failure(ErrorCode::corrupt, "a session has an id that ZooKeeper never gives");
  }
  if (auto normalized = normalize_owners(loaded, options); !normalized) {
    return normalized;
  }
  if (auto checked = check_znodes(loaded); !checked) {
    return checked;
  }
  if (auto closed = close_unknown_acls(loaded, options); !closed) {
    return closed;
  }
  recount_quotas(*loaded.tree);
  return {};
}

Zxid zxid_base_after(const Loaded& loaded, std::uint32_t accepted_epoch) {
  const std::uint32_t epoch =
      std::max(epoch_of(highest_zxid(loaded)), std::min(accepted_epoch, wire::last_usable_epoch));
  return Zxid{(std::int64_t{epoch} + 1) << 32U};
}

void convert(const DataTree& data, const Conversion& conversion,
             const std::function<bool(const tree::SnapshotItem&)>& take) {
  const tree::Switches switches{.has_ff_sessions = std::ranges::any_of(data.sessions(), [](const auto& session) {
                                  return tree::is_ttl_owner(session.first);
                                })};
  // The snapshot's first item holds the digest of all znodes. So one pass computes the digest, and a second pass emits
  // the znodes.
  tree::StateImage state{.last_zxid = conversion.zxid,
                         .last_time = conversion.time,
                         .switches = switches,
                         .hash_secret = conversion.hash_secret,
                         .digest = tree::clock_term(conversion.zxid, conversion.time, switches),
                         .znodes = 0,
                         .sessions = data.sessions().size()};
  std::vector<tree::SessionImage> sessions;
  sessions.reserve(data.sessions().size());
  for (const auto& [id, timeout_ms] : data.sessions()) {
    const tree::Session session{.id = SessionId{id},
                                .password = wire::derived_password(id),
                                .timeout_ms = std::max(timeout_ms, 1),
                                .owner = conversion.server,
                                .generation = 1};
    state.digest += tree::session_term(session);
    sessions.push_back({session.id, session.password, session.timeout_ms, session.owner, session.generation});
  }
  std::vector<std::uint64_t> keys;
  keys.reserve(data.znodes().size());
  for (const Znode& znode : data.znodes()) {
    const auto position = static_cast<std::uint32_t>(keys.size());
    keys.push_back(position == 0 ? tree::root_key(conversion.hash_secret)
                                 : tree::child_key(keys[znode.parent], tree::name_of(znode.path)));
    if (!znode.is_deleted) {
      state.digest += digest_terms(image_of(znode, position, keys.back()), data.acls());
      ++state.znodes;
    }
  }
  bool goes_on = take(state);
  data.acls().for_each([&](tree::AclId id, tree::AclView acl) { goes_on = goes_on && take(tree::AclImage{id, acl}); });
  goes_on = goes_on && std::ranges::all_of(sessions, take);
  for (std::uint32_t position = 0; goes_on && position < keys.size(); ++position) {
    const Znode& znode = data.znodes()[position];
    goes_on = znode.is_deleted || take(image_of(znode, position, keys[position]));
  }
}

std::string printable(std::string_view text) {
  constexpr std::size_t bytes_max = 200;
  std::string shown = visible_text(text.substr(0, bytes_max));
  std::ranges::replace_if(shown, [](unsigned char byte) { return byte < ' ' || byte == 0x7F; }, '?');
  return text.size() > bytes_max ? shown + "..." : shown;
}

}  // namespace quorate::migrate
