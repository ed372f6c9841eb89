#include "zookeeper/client/recipes/locks/contenders.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"
#include "zookeeper/client/recipes/common/znode_names.hpp"

namespace quorate::client::recipes {
namespace {

using ContenderList = std::vector<zk::Contender>;

// Reads the znode of each contender in `line`. Znodes that are deleted meanwhile are left out.
void read_contenders(Retrier calls, const std::string& path, std::vector<LineEntry> line,
                     zk::Callback<ContenderList> done) {
  struct Reading {
    ContenderList found;
    std::size_t open;
    zk::Callback<ContenderList> done;
  };
  std::erase_if(line, [](const LineEntry& entry) { return entry.is_companion; });
  if (line.empty()) {
    done(ContenderList{});
    return;
  }
  const auto reading = std::make_shared<Reading>(
      Reading{.found = ContenderList(line.size()), .open = line.size(), .done = std::move(done)});
  for (std::size_t at = 0; at < line.size(); ++at) {
    const std::string znode = child_path(path, line[at].name);
    calls.get(znode, [reading, at, znode, is_reader = line[at].is_reader](zk::Result<zk::Data> data) {
      if (!reading->done) {
        return;
      }
      if (data) {
        reading->found[at] = contender_at(znode, std::move(*data));
        reading->found[at].is_shared = is_reader;
      } else if (data.error().code != zk::Code::no_node) {
        std::exchange(reading->done, {})(std::unexpected(data.error()));
        return;
      }
      if (--reading->open == 0) {
        std::erase_if(reading->found, [](const zk::Contender& each) { return each.path.empty(); });
        std::exchange(reading->done, {})(std::move(reading->found));
      }
    });
  }
}

void read_line(Scope& scope, const std::string& path, zk::Callback<ContenderList> done) {
  const Retrier calls(scope);
  calls.sync([calls, path, done = std::move(done)](const zk::Result<Synced>& synced) mutable {
    if (!synced) {
      done(std::unexpected(synced.error()));
      return;
    }
    calls.children(path, [calls, path, done = std::move(done)](zk::Result<zk::Children> listed) mutable {
      if (!listed) {
        done(std::unexpected(listed.error()));
      } else {
        read_contenders(calls, path, parse_line(std::move(listed->names)), std::move(done));
      }
    });
  });
}

ContenderList join_semaphore_lines(ContenderList leases, ContenderList waiters, std::uint32_t slots) {
  // The holder of the mutex may already have a lease. If so, list only the lease.
  const bool is_listed = !waiters.empty() && std::ranges::any_of(leases, [&](const zk::Contender& lease) {
    return lease.session_id == waiters.front().session_id && lease.fence > waiters.front().fence;
  });
  const std::size_t holders = std::min<std::size_t>(slots, leases.size());
  leases.insert(leases.end(), waiters.begin() + (is_listed ? 1 : 0), waiters.end());
  for (std::size_t at = 0; at < leases.size(); ++at) {
    leases[at].is_shared = true;
    leases[at].holds = at < holders;
  }
  return leases;
}

}  // namespace

zk::Contender contender_at(std::string path, zk::Data znode) {
  return {.path = std::move(path),
          .identifier = std::move(znode.bytes),
          .fence = znode.stat.czxid,
          .session_id = znode.stat.ephemeral_owner,
          .created_ms = znode.stat.ctime};
}

void list_contenders(Scope& scope, const std::string& path, zk::Callback<ContenderList> done) {
  if (const zk::Result<void> checked = check_recipe_path(path); !checked) {
    done(std::unexpected(checked.error()));
    return;
  }
  read_line(scope, path, [done = std::move(done)](zk::Result<ContenderList> line) mutable {
    bool are_all_shared = true;
    for (std::size_t at = 0; line && at < line->size(); ++at) {
      are_all_shared = are_all_shared && (*line)[at].is_shared;
      (*line)[at].holds = at == 0 || are_all_shared;
    }
    done(std::move(line));
  });
}

void list_semaphore_contenders(Scope& scope, const std::string& path, std::uint32_t slots,
                               zk::Callback<ContenderList> done) {
  if (const zk::Result<void> checked = check_recipe_path(path); !checked) {
    done(std::unexpected(checked.error()));
    return;
  }
  // Read the mutex first, so that a contender that moves from the mutex to a lease meanwhile is not missed.
  read_line(scope, child_path(path, "locks"),
            [&scope, path, slots, done = std::move(done)](zk::Result<ContenderList> waiters) mutable {
              if (!waiters) {
                done(std::move(waiters));
                return;
              }
              read_line(scope, child_path(path, "leases"),
                        [slots, waiters = std::move(*waiters),
                         done = std::move(done)](zk::Result<ContenderList> leases) mutable {
                          if (leases) {
                            leases = join_semaphore_lines(std::move(*leases), std::move(waiters), slots);
                          }
                          done(std::move(leases));
                        });
            });
}

}  // namespace quorate::client::recipes
