#include "simulation/sim/zookeeper/keeper_requests.hpp"

#include <array>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim {
namespace {

using wire::Opcode;

std::string body_of(const KeeperRead& read) {
  // RemoveRecursive and ListRecursive are encoded like a delete, with a limit in place of the version.
  if (read.opcode == Opcode::list_recursive) {
    return delete_body(read.path, read.limit);
  }
  const bool is_check = !read.lists_children() && read.opcode != Opcode::exists && read.opcode != Opcode::get_data;
  std::string body = is_check ? delete_body(read.path, read.version) : read_body(read.path, read.watches);
  wire::Writer writer(body);
  if (read.opcode == Opcode::check_stat) {
    write_keeper_stat(writer, read.stat);
  }
  if (read.opcode == Opcode::filtered_list || read.opcode == Opcode::list_with_data) {
    body += static_cast<char>(read.filter);
  }
  if (read.opcode == Opcode::list_with_data) {
    writer.write_bool(read.with_stats);
    writer.write_bool(read.with_data);
  }
  return body;
}

KeeperRequest request_of(const KeeperRead& read) {
  return {.opcode = read.opcode, .path = read.path, .body = body_of(read), .reads = {read}};
}

}  // namespace

std::vector<KeeperRequest> KeeperRequests::draw(Zxid seen) {
  seen_ = seen;
  std::vector<KeeperRequest> requests;
  if (!std::exchange(has_read_flags_, true)) {
    const std::string flags(keeper_flags_path);
    requests.push_back({.opcode = Opcode::get_data, .path = flags, .body = read_body(flags, false)});
    // Sometimes add a recursive watch, so that the order of a RemoveRecursive's events gets checked.
    if (prng_.chance(1, 4)) {
      requests.push_back({.opcode = Opcode::add_watch, .path = "/k", .body = watch_body("/k", 1), .mode = 1});
    }
    return requests;
  }
  for (std::uint64_t left = prng_.below(4); left > 0; --left) {
    const std::uint64_t kind = prng_.below(8);
    requests.push_back(kind < 2    ? draw_write()
                       : kind == 2 ? draw_branch()
                       : kind == 3 ? draw_multi()
                       : kind == 4 ? request_of(draw_check())
                       : kind == 5 ? request_of(draw_read(false))
                                   : draw_multi_read());
  }
  return requests;
}

// Picks a path, which the request may delete. So it avoids /e and the znodes that serve as registers. The checks of
// sequential names and of linearizability assume that those znodes are never deleted.
std::string KeeperRequests::draw_path() {
  if (prng_.chance(1, 5)) {
    const bool is_container = prng_.chance(1, 2);
    return fmt::format("{}{}", is_container ? "/p/c" : "/t/", prng_.below(3));
  }
  std::string path = "/k";
  for (std::uint64_t depth = prng_.below(4); depth > 0; --depth) {
    path += prng_.chance(1, 2) ? "/a" : "/b";
  }
  return path;
}

std::int32_t KeeperRequests::draw_version(const std::string& path) {
  const ZnodeVersion* znode = chronicle_.find(path, seen_);
  if (znode == nullptr || prng_.chance(1, 2)) {
    return -1;
  }
  return znode->stat.version + (prng_.chance(1, 3) ? 1 : 0);
}

// Returns the expected Stat for a CheckStat request. Each field is the wildcard -1, the value that the client last saw,
// or occasionally a wrong value.
tree::Stat KeeperRequests::draw_stat_pattern(const std::string& path) {
  const ZnodeVersion* znode = chronicle_.find(path, seen_);
  const tree::Stat known = znode == nullptr ? tree::Stat{} : znode->stat;
  const auto draw_field = [this]<class Number>(Number value) {
    return prng_.chance(1, 2) ? Number{-1} : prng_.chance(1, 12) ? value + 1 : value;
  };
  return {.czxid = Zxid{draw_field(raw(known.czxid))},
          .mzxid = Zxid{draw_field(raw(known.mzxid))},
          .ctime = WallTime{draw_field(raw(known.ctime))},
          .mtime = WallTime{draw_field(raw(known.mtime))},
          .version = draw_field(known.version),
          .cversion = draw_field(known.cversion),
          .aversion = draw_field(known.aversion),
          .ephemeral_owner = draw_field(known.ephemeral_owner),
          .data_length = draw_field(known.data_length),
          .num_children = draw_field(known.num_children),
          .pzxid = Zxid{draw_field(raw(known.pzxid))}};
}

KeeperRead KeeperRequests::draw_check() {
  constexpr std::array opcodes{Opcode::check, Opcode::check_not_exists, Opcode::check_stat};
  KeeperRead read{.opcode = opcodes[prng_.below(opcodes.size())], .path = draw_path()};
  read.version = draw_version(read.path);
  read.stat = draw_stat_pattern(read.path);
  return read;
}

KeeperRead KeeperRequests::draw_read(bool is_in_multi) {
  constexpr std::array opcodes{Opcode::filtered_list, Opcode::list_with_data, Opcode::list_recursive, Opcode::exists,
                               Opcode::get_data,      Opcode::get_children,   Opcode::get_children2};
  constexpr std::size_t keeper_only = 3;
  KeeperRead read{.opcode = opcodes[prng_.below(is_in_multi ? opcodes.size() : keeper_only)], .path = draw_path()};
  if (read.opcode == Opcode::list_recursive) {
    read.limit = static_cast<std::int32_t>(prng_.below(12));
    return read;
  }
  read.watches = prng_.chance(1, 3);
  if (read.opcode == Opcode::filtered_list || read.opcode == Opcode::list_with_data) {
    read.filter = static_cast<KeeperRead::Filter>(prng_.below(3));
    read.with_stats = prng_.chance(1, 2);
    read.with_data = prng_.chance(1, 2);
  }
  return read;
}

KeeperRequest KeeperRequests::create_if_absent(const std::string& path) {
  const bool is_ephemeral = path.size() > std::string_view("/k/a").size() && prng_.chance(1, 4);
  const std::string data = std::to_string(prng_.below(1000));
  return {.opcode = Opcode::create_if_not_exists,
          .path = path,
          .body = create_body(path, data, is_ephemeral ? tree::CreateMode::ephemeral : tree::CreateMode::persistent)};
}

KeeperRequest KeeperRequests::draw_write() {
  const std::string path = draw_path();
  switch (prng_.below(4)) {
    case 0:
      return create_if_absent(path);
    case 1:
      return {.opcode = Opcode::try_remove, .path = path, .body = delete_body(path, draw_version(path))};
    case 2:
      return {.opcode = Opcode::remove_recursive,
              .path = path,
              .body = delete_body(path, static_cast<std::int32_t>(prng_.below(10)))};
    default:
      return {.opcode = Opcode::set_data, .path = path, .body = set_data_body(path, "set", -1)};
  }
}

// Returns a multi that creates a znode with all its ancestors, as ClickHouse does.
KeeperRequest KeeperRequests::draw_branch() {
  wire::MultiEncoder multi;
  std::string path;
  for (int depth = 0; depth < 4; ++depth) {
    path += depth == 0 ? "/k" : prng_.chance(1, 2) ? "/a" : "/b";
    multi.add(Opcode::create_if_not_exists, create_if_absent(path).body);
  }
  return {.opcode = Opcode::multi, .path = path, .body = multi.finish()};
}

// Returns a multi of writes and check operations. This tests that a check sees the earlier writes of its multi, and
// that a failed check rolls them back.
KeeperRequest KeeperRequests::draw_multi() {
  wire::MultiEncoder multi;
  for (std::uint64_t left = 2 + prng_.below(3); left > 0; --left) {
    const KeeperRequest element = prng_.chance(1, 3) ? request_of(draw_check()) : draw_write();
    multi.add(element.opcode, element.body);
  }
  return {.opcode = Opcode::multi, .path = "/k", .body = multi.finish()};
}

KeeperRequest KeeperRequests::draw_multi_read() {
  wire::MultiEncoder multi;
  std::vector<KeeperRead> reads;
  for (std::uint64_t left = 1 + prng_.below(4); left > 0; --left) {
    const KeeperRead& read = reads.emplace_back(draw_read(true));
    multi.add(read.opcode, body_of(read));
  }
  return {.opcode = Opcode::multi_read, .body = multi.finish(), .reads = std::move(reads)};
}

}  // namespace quorate::sim
