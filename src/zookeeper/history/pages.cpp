#include "zookeeper/history/pages.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::history {

zk::Result<zk::Position> position_at(const PageSource& pages, std::int64_t time_ms) {
  const zk::Result<zk::ChangePage> page = pages("/", {.time_ms = time_ms, .max_bytes = 0});
  return page ? zk::Result<zk::Position>(page->start) : std::unexpected(page.error());
}

zk::Result<void> check_unbroken(const std::string& path, zk::Position from, const zk::ChangePage& page) {
  // setData does not change the ACL. So if the caller has permissions on the new state of the znode but none on the old
  // one, the server has concealed the old value.
  const auto lacks_old_value = [](const zk::Change& change) {
    return change.type == zk::ChangeType::data_changed && change.before && change.after &&
           change.before->granted == 0 && change.after->granted != 0;
  };
  if (wire::is_concealed_gap(page) || std::ranges::any_of(page.changes, lacks_old_value)) {
    return zk::error(zk::Code::no_auth, path + ": " + std::string(wire::concealed_text));
  }
  if (page.state == zk::ChangePage::State::not_kept || page.next == from) {
    return zk::error(zk::Code::history_gap, "the history has a gap up to " + hex_id(page.next.zxid - 1));
  }
  return {};
}

zk::Result<void> read_changes(const PageSource& pages, const std::string& path, zk::ChangeQuery how, Range range,
                              std::size_t memory_bytes_max, NetChanges& into) {
  for (how.from = zk::Position{.zxid = range.after + 1}; how.from->zxid <= range.through;) {
    zk::Result<zk::ChangePage> page = pages(path, how);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (const zk::Result<void> unbroken = check_unbroken(path, *how.from, *page); !unbroken) {
      return std::unexpected(unbroken.error());
    }
    for (zk::Change& change : page->changes) {
      if (change.position.zxid <= range.through) {
        into.add(std::move(change));
      }
    }
    if (page->is_incomplete) {
      return zk::error(
          zk::Code::no_auth,
          path + ": some of the changes are hidden by an ACL or by history.exclude, so the result would be wrong");
    }
    if (into.bytes() > memory_bytes_max) {
      return zk::error(zk::Code::limit_reached,
                       path + ": its changes take more than " + std::to_string(memory_bytes_max >> 20U) + " MiB");
    }
    how.from = page->next;
  }
  return {};
}

}  // namespace quorate::history
