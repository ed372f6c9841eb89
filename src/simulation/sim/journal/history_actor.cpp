#include "simulation/sim/journal/history_actor.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::sim {

void HistoryActor::pause() {
  is_acting_ = false;
  scope_.after(zk::Duration(prng_.between(1, pause_ms_max_)), [this] {
    is_acting_ = !stage_.is_over;
    if (is_acting_) {
      act();
    }
  });
}

void HistoryActor::write_below(const std::string& top, bool with_ephemerals) {
  const history::Subtree present = stage_.checker.subtree_at(top, stage_.checker.last());
  if (present.empty()) {
    scope_.create(top, "", {}, then_pause());
    return;
  }
  const std::string& path = draw_path(present);
  const std::uint64_t choice = prng_.below(12);
  if (choice < 2 && path != top) {
    scope_.set_acl(path, draw_acl(), zk::any_version, then_pause());
  } else if (choice == 2 || present.size() > 16) {
    std::vector<zk::Op> removals;
    for (auto each = present.rbegin(); each != present.rend(); ++each) {
      if (history::is_within(each->first, path)) {
        removals.push_back(zk::Op::remove(each->first));
      }
    }
    scope_.multi(removals, then_pause());
  } else if (const zk::Op create = draw_create(path, with_ephemerals); choice < 6) {
    scope_.create(create.path, create.data, create.options, then_pause());
  } else if (choice == 6) {
    const zk::Stat stat{
        .ctime = prng_.between(0, 1000), .mtime = INT64_MAX, .version = static_cast<std::int32_t>(prng_.below(5))};
    scope_.import_multi({create}, {stat}, then_pause());
  } else if (choice < 9) {
    scope_.set(path, draw_data(), zk::any_version, then_pause());
  } else {
    const std::string& other = draw_path(present);
    const std::int64_t base = stage_.around.knobs.has_wide_counters ? prng_.between(0, 3) << 31U : 0;
    const std::array last{zk::Op::set(other, draw_data()), zk::Op::remove(other),
                          zk::Op::raise_counter(other, base + prng_.between(0, 100))};
    scope_.multi({zk::Op::set(path, draw_data()), zk::Op::create(path + "/m"), last.at(choice - 9)}, then_pause());
  }
}

void HistoryActor::read_changes(const std::string& top, std::int64_t zxid, std::int64_t through, client::Task done) {
  changes_ = history::NetChanges();
  read_from(top, zk::Position{zxid + 1}, through, std::move(done));
}

void HistoryActor::read_from(const std::string& top, zk::Position from, std::int64_t through, client::Task done) {
  const zk::ChangeQuery query{.recursive = true,
                              .with_data = true,
                              .from = from,
                              .max_bytes = static_cast<std::int32_t>(prng_.between(1, 20'000))};
  scope_.changes(top, query, [this, top, through, done = std::move(done)](zk::Result<zk::ChangePage> page) mutable {
    using enum zk::ChangePage::State;
    if (!page || page->state == not_kept || page->is_incomplete ||
        (page->state == at_end && page->next.zxid <= through)) {
      pause();
      return;
    }
    for (zk::Change& change : page->changes) {
      changes_.add(std::move(change));
    }
    if (page->state == at_end) {
      done();
    } else {
      read_from(top, page->next, through, std::move(done));
    }
  });
}

std::int64_t HistoryActor::draw_past() {
  const std::int64_t distance_max = prng_.chance(1, 4) ? 400 : 40;
  return std::max<std::int64_t>(stage_.checker.last() - prng_.between(0, distance_max), 0);
}

std::string HistoryActor::draw_data() {
  return std::to_string(prng_.below(1'000'000));
}

zk::Acl HistoryActor::draw_acl() {
  static const zk::AclEntry tenant{.scheme = "digest", .id = replica::digest_id(tenant_secret, "SHA1")};
  const std::array<zk::Acl, 4> acls{{{zk::AclEntry{}},
                                     {tenant},
                                     {tenant, {.permissions = zk::permission::read}},
                                     {{.scheme = "digest", .id = "other:aGFzaA=="}}}};
  return acls.at(prng_.below(acls.size()));
}

const std::string& HistoryActor::draw_path(const history::Subtree& subtree) {
  return std::next(subtree.begin(), static_cast<std::ptrdiff_t>(prng_.below(subtree.size())))->first;
}

zk::Op HistoryActor::draw_create(const std::string& parent, bool with_ephemerals) {
  using enum zk::CreateMode;
  constexpr std::array modes{persistent,     persistent, persistent_sequential, container,
                             persistent_ttl, ephemeral,  ephemeral_sequential};
  zk::CreateOptions options{.mode = modes.at(prng_.below(with_ephemerals ? 7 : 5))};
  options.acl = prng_.chance(1, 4) ? draw_acl() : zk::Acl();
  options.ttl = zk::Duration(options.mode == persistent_ttl ? prng_.between(500, 3000) : 0);
  options.null_data = prng_.chance(1, 8);
  const std::string path = parent + std::array{"/a", "/b", "/c"}.at(prng_.below(3));
  return zk::Op::create(path, draw_data(), options);
}

}  // namespace quorate::sim
