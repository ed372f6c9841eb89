#include "zookeeper/replica/state/zookeeper_copy.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/mirror.hpp"
#include "zookeeper/tree/quota.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/wire/migration/tree_digest.hpp"

namespace quorate::replica {
namespace {

using wire::MigrationPhase;
using StepKind = wire::MigrationStep::Kind;

constexpr std::size_t shown_path_bytes_max = 200;

std::string misfit(std::string_view path, tree::Status status) {
  return std::string(path.substr(0, shown_path_bytes_max)) + " does not fit the copy (error " +
         std::to_string(std::to_underlying(status)) + ")";
}

std::string bounded_text(ByteView text) {
  return std::string(text.substr(0, wire::migration_text_bytes_max));
}

// The first zxid of the epoch after that of `zxid`.
Zxid first_zxid_after(std::int64_t zxid) {
  return Zxid{wire::start_of_epoch(wire::epoch_of(zxid) + 1) + 1};
}

}  // namespace

bool ZooKeeperCopy::is_unused(const tree::Tree& tree) {
  constexpr std::size_t system_znodes = 4;
  return tree.access().empty() && tree.znode_count() == system_znodes && tree.sessions().size() == 0;
}

ZooKeeperCopy::Effect ZooKeeperCopy::apply(const wire::MigrationStep& step, NodeId leader, WallTime time) {
  leader_ = leader;
  work_ = 0;
  Effect effect;
  const MigrationPhase phase = state_.phase;
  const bool is_open = phase == MigrationPhase::switching && step.attempt == state_.attempt;
  const bool has_copy = phase == MigrationPhase::following || phase == MigrationPhase::switching;
  if (step.kind == StepKind::reset) {
    effect.new_tree = reset(step, time);
  } else if (step.kind == StepKind::items && phase == MigrationPhase::copying) {
    load_items(step.payload);
  } else if (step.kind == StepKind::copied && phase == MigrationPhase::copying && state_.fault.empty()) {
    state_.phase = MigrationPhase::following;
  } else if (step.kind == StepKind::transactions && has_copy) {
    apply_transactions(step.payload);
  } else if (step.kind == StepKind::ensemble && state_.is_mirroring()) {
    state_.ensemble = bounded_text(step.payload);
  } else if (step.kind == StepKind::verified && has_copy) {
    state_.verification = {.zxid = step.zxid, .time_ms = raw(time), .difference = bounded_text(step.payload)};
  } else if (step.kind == StepKind::attempt && phase == MigrationPhase::following && step.attempt > state_.attempt) {
    state_.phase = MigrationPhase::switching;
    state_.attempt = step.attempt;
    state_.ignores_digest = step.number == 1;
    state_.abort_reason.clear();
  } else if (step.kind == StepKind::tail && is_open) {
    state_.has_tail = true;
    apply_transactions(step.payload);
  } else if (step.kind == StepKind::abort && is_open) {
    abort(step.payload);
  } else if (step.kind == StepKind::take_over && is_open) {
    effect.own_zxid = take_over(step, time);
  } else if (step.kind == StepKind::detach && state_.is_mirroring()) {
    effect.own_zxid = first_zxid_after(std::exchange(state_, {}).zxid);
  }
  effect.work = work_;
  return effect;
}

std::optional<tree::Tree> ZooKeeperCopy::reset(const wire::MigrationStep& step, WallTime time) {
  const bool is_first = state_.phase == MigrationPhase::none && is_unused(tree_);
  if (!is_first && state_.phase != MigrationPhase::copying && state_.phase != MigrationPhase::following) {
    return std::nullopt;
  }
  tree::Tree fresh(step.number);
  fresh.set_switches(tree_.switches());
  if (step.zxid > 0) {
    fresh.advance(Zxid{step.zxid}, time);
  }
  tree::Mirror(fresh).advance_time(time);
  state_ = {.phase = MigrationPhase::copying,
            .zxid = step.zxid,
            .ensemble = std::move(state_.ensemble),
            .attempt = state_.attempt,
            .abort_reason = std::move(state_.abort_reason)};
  for (const std::string_view path : {"", "/zookeeper"}) {
    for (std::uint64_t& sum : state_.digest.sums) {
      sum += wire::znode_digest(path, empty_bytes, {});
    }
  }
  return fresh;
}

// Adds the znode to the digest, or subtracts it. There is one sum for each charset that ZooKeeper may use, and only
// non-ASCII paths hash differently.
void ZooKeeperCopy::add_to_digest(std::string_view path, bool is_added) {
  const std::optional<tree::StoredZnode> znode = tree::Mirror::find(tree_, path);
  if (!znode) {
    return;
  }
  const bool is_ascii = wire::is_ascii_path(path);
  std::uint64_t term = 0;
  for (std::size_t charset = 0; charset < state_.digest.sums.size(); ++charset) {
    if (charset == 0 || !is_ascii) {
      term = wire::znode_digest(path == "/" ? "" : path, znode->data, znode->stat, static_cast<wire::Charset>(charset));
    }
    state_.digest.sums[charset] += is_added ? term : -term;
  }
}

template <class Change>
tree::Status ZooKeeperCopy::with_digest(std::string_view path, bool changes_parent, Change change) {
  ++work_;
  const auto count = [&](bool is_added) {
    add_to_digest(path, is_added);
    if (changes_parent && path.size() > 1 && path.starts_with('/')) {
      add_to_digest(tree::parent_of(path), is_added);
    }
  };
  count(false);
  const tree::Status status = change(tree::Mirror(tree_));
  count(true);
  return status;
}

void ZooKeeperCopy::survey(std::string_view path, ByteView data, tree::AclView acl, std::int64_t owner) {
  constexpr std::size_t schemes_max = 16;
  constexpr std::size_t scheme_bytes_max = 64;
  wire::MigrationState::Survey& seen = state_.survey;
  if (path.size() + data.size() > seen.largest_bytes) {
    seen.largest_bytes = path.size() + data.size();
    seen.largest_path = path.substr(0, shown_path_bytes_max);
  }
  seen.longest_path_bytes = std::max<std::uint64_t>(seen.longest_path_bytes, path.size());
  seen.most_acl_entries = std::max<std::uint64_t>(seen.most_acl_entries, acl.size());
  if (path.starts_with(tree::quota_root_path) && path.ends_with(tree::quota_limits_name)) {
    seen.longest_quota_bytes = std::max<std::uint64_t>(seen.longest_quota_bytes, data.size());
  }
  seen.has_ttl = seen.has_ttl || (tree::is_ttl_owner(owner) && tree_.sessions().find(SessionId{owner}) == nullptr);
  for (const tree::AclEntry& entry : acl) {
    const std::string_view scheme = entry.identity.scheme.substr(0, scheme_bytes_max);
    const auto place = std::ranges::lower_bound(seen.schemes, scheme);
    if ((place == seen.schemes.end() || *place != scheme) && seen.schemes.size() < schemes_max) {
      seen.schemes.emplace(place, scheme);
    }
  }
}

void ZooKeeperCopy::load_items(ByteView items) {
  wire::Reader reader(items);
  std::vector<tree::AclEntry> acl;
  while (reader.remaining() > 0 && state_.fault.empty()) {
    const wire::MigrationItem item = wire::read_migration_item(reader, acl);
    if (!reader.ok()) {
      state_.fault = "an item of the snapshot cannot be decoded";
      return;
    }
    const auto load = [&item](tree::Mirror mirror) { return mirror.load(item.path, item.znode); };
    const tree::Status status =
        item.session != 0 ? open_session(item.session, item.timeout_ms) : with_digest(item.path, false, load);
    if (status != tree::Status::ok) {
      state_.fault = "in the snapshot, " + misfit(item.session != 0 ? hex_id(item.session) : item.path, status);
    }
    const tree::StoredStat& stat = item.znode.stat;
    survey(item.path, item.znode.data, item.znode.acl, stat.owner);
    // Remember the zxid and time of the snapshot's newest change. Skip /zookeeper/config, because ZooKeeper also writes
    // that znode without a transaction.
    if (stat.mzxid > state_.anchor_zxid && item.path != tree::members_path) {
      state_.anchor_zxid = stat.mzxid;
      state_.anchor_time = stat.mtime;
    }
  }
}

void ZooKeeperCopy::apply_transactions(ByteView transactions) {
  wire::Reader reader(transactions);
  while (reader.remaining() > 0 && state_.fault.empty()) {
    apply_transaction(reader.read_buffer());
  }
}

void ZooKeeperCopy::apply_transaction(ByteView transaction) {
  const std::optional<wire::TransactionHeader> header = wire::decode_transaction_header(transaction);
  const std::optional<wire::TransactionBody> body =
      header ? wire::decode_transaction_body(*header, transaction.substr(wire::TransactionHeader::bytes))
             : std::nullopt;
  if (!body || !wire::is_next_zxid(state_.zxid, header->stamp.zxid)) {
    state_.fault = "the transaction after " + hex_id(state_.zxid) + (body ? " is missing" : " cannot be decoded");
    return;
  }
  state_.zxid = state_.anchor_zxid = header->stamp.zxid;
  state_.anchor_time = header->stamp.time;
  // Advance the zxid, but do not adopt the transaction's time. ZooKeeper's clock may be ahead, and the log time can
  // never be set back.
  tree_.advance(Zxid{state_.zxid}, tree_.last_time());
  for (const wire::TransactionChange& change : body->changes) {
    if (const tree::Status status = apply_change(*header, change); status != tree::Status::ok) {
      state_.fault = "in transaction " + hex_id(state_.zxid) + ", " +
                     misfit(change.path.empty() ? hex_id(header->session) : change.path, status);
      return;
    }
    survey(change.path, change.data, change.acl, change.owner);
  }
  if (body->digest) {
    compare_digest(*body->digest);
  }
}

tree::Status ZooKeeperCopy::apply_change(const wire::TransactionHeader& header, const wire::TransactionChange& change) {
  const std::string_view path = change.path;
  const WallTime time{header.stamp.time};
  switch (change.type) {
    case wire::TransactionType::create:
      return with_digest(path, true, [&](tree::Mirror mirror) {
        return mirror.create(path, change.data, change.acl, change.owner, change.number, time);
      });
    case wire::TransactionType::remove: {
      // Deleting a missing znode is not an error. ZooKeeper logs such deletions, for example of containers, and ignores
      // them too.
      const tree::Status status = with_digest(path, true, [&](tree::Mirror mirror) { return mirror.remove(path); });
      return status == tree::Status::no_node ? tree::Status::ok : status;
    }
    case wire::TransactionType::set_data:
      return with_digest(path, false,
                         [&](tree::Mirror mirror) { return mirror.set_data(path, change.data, change.number, time); });
    case wire::TransactionType::set_acl:
      return with_digest(path, false,
                         [&](tree::Mirror mirror) { return mirror.set_acl(path, change.acl, change.number); });
    case wire::TransactionType::create_session:
      return open_session(header.session, change.number);
    case wire::TransactionType::close_session:
      close_session(header.session);
      return tree::Status::ok;
    default:
      return tree::Status::ok;
  }
}

tree::Status ZooKeeperCopy::open_session(std::int64_t id, std::int32_t timeout_ms) {
  ++work_;
  timeout_ms = std::max(timeout_ms, 1);
  wire::MigrationState::Survey& seen = state_.survey;
  seen.shortest_timeout_ms =
      seen.shortest_timeout_ms == 0 ? timeout_ms : std::min(seen.shortest_timeout_ms, timeout_ms);
  seen.longest_timeout_ms = std::max(seen.longest_timeout_ms, timeout_ms);
  return tree::Mirror(tree_).open_session({.id = SessionId{id},
                                           .password = wire::derived_password(id),
                                           .timeout_ms = timeout_ms,
                                           .owner = leader_,
                                           .generation = 1});
}

// The ephemerals are removed one by one, so that each removal updates the digest.
void ZooKeeperCopy::close_session(std::int64_t id) {
  std::vector<std::string> paths;
  tree_.for_each_ephemeral(SessionId{id}, [&paths](std::string_view path) {
    paths.emplace_back(path);
    return true;
  });
  std::ranges::sort(paths);
  for (const std::string& path : paths) {
    with_digest(path, true, [&path](tree::Mirror mirror) { return mirror.remove(path); });
  }
  tree_.close_session({.zxid = tree_.last_zxid(), .credentials = {}}, SessionId{id});
}

// ZooKeeper's digest depends on its leader's charset, which may change with the leader. So one sum is kept per charset,
// and `expected` has to match only one of them.
void ZooKeeperCopy::compare_digest(std::uint64_t expected) {
  wire::MigrationState::Digest& digest = state_.digest;
  if (digest.differs()) {
    return;
  }
  digest.compared = state_.zxid;
  unsigned matching = 0;
  for (std::size_t charset = 0; charset < digest.sums.size(); ++charset) {
    matching |= digest.sums[charset] == expected ? 1U << charset : 0U;
  }
  digest.charsets = static_cast<std::uint8_t>(matching);
}

// Ends a failed switchover. If the attempt has already applied ZooKeeper's final transactions (the tail), copying must
// start over, because ZooKeeper may discard those transactions when it restarts.
void ZooKeeperCopy::abort(std::string_view reason) {
  state_.phase = state_.has_tail ? MigrationPhase::copying : MigrationPhase::following;
  state_.abort_reason = bounded_text(reason);
}

std::optional<Zxid> ZooKeeperCopy::take_over(const wire::MigrationStep& step, WallTime time) {
  constexpr std::uint64_t delay_ms_max = 3'600'000;
  if (!state_.fault.empty() || (state_.digest.differs() && !state_.ignores_digest)) {
    abort(state_.fault.empty() ? "the digest differs at " + hex_id(state_.digest.compared) : state_.fault);
    return std::nullopt;
  }
  state_.phase = MigrationPhase::done;
  state_.switched_ms = raw(time);
  state_.timers_from_ms = raw(time) + static_cast<std::int64_t>(std::min(step.number, delay_ms_max));
  return first_zxid_after(std::max(step.zxid, state_.zxid));
}

}  // namespace quorate::replica
