#include "programs/cli/past/history_reader.hpp"

#include <fmt/format.h>
#include <utility>
#include <vector>

#include "programs/cli/connect/member_addresses.hpp"
#include "programs/cli/connect/progress.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/subtree_blocking/calls.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::cli::past {
namespace {

zk::Error not_kept(const zk::ChangePage& page, const std::string& unasked) {
  const std::string reach = page.next.zxid == page.oldest_zxid && page.oldest_time_ms > 0
                                ? fmt::format("the history begins after {} ({})", hex_id(page.oldest_zxid - 1),
                                              time_text(page.oldest_time_ms))
                                : fmt::format("the history has a gap up to {}", hex_id(page.next.zxid - 1));
  return {.code = zk::Code::history_gap,
          .message = fmt::format("{}{}; choose a later point,{} or read a backup with --backup", reach, unasked,
                                 unasked.empty() ? "" : " name more servers,")};
}

std::vector<std::string> find_servers(const zk::Options& options, const std::string& config) {
  std::vector<std::string> names;
  for (const client::Destination& server : find_members(options, config)) {
    names.push_back(host_and_port(server.host, server.address.port()));
  }
  return names;
}

}  // namespace

HistoryReader::HistoryReader(zk::Client& client)
    : pages_(client, not_kept, [](std::size_t changes) { progress_add(changes); }, find_servers) {}

zk::Result<std::int64_t> HistoryReader::zxid_of(const Point& point) {
  return pages_.zxid_of({.zxid = point.zxid, .time_ms = point.time_ms});
}

zk::Result<Point> HistoryReader::place(const std::string& text) {
  const zk::Result<Point> written = parse_point(text, raw(net::wall_now()));
  if (!written || !written->is_time()) {
    return written;
  }
  // A page of the changes after a future time is cheap, and has the cluster's current time.
  const std::int64_t soon_ms = raw(net::wall_now()) + clock_difference_ms_max;
  const zk::Result<zk::ChangePage> future = page("/", {.recursive = true, .time_ms = soon_ms, .max_bytes = 1});
  if (!future) {
    return std::unexpected(future.error());
  }
  return read_point("history", text, future->time);
}

zk::Result<std::int64_t> HistoryReader::find_point(const std::string& text) {
  const zk::Result<Point> point = place(text);
  return point ? zxid_of(*point) : std::unexpected(point.error());
}

zk::Result<void> HistoryReader::read(const std::string& path, zk::ChangeQuery how, std::int64_t from, std::int64_t to,
                                     history::NetChanges& into) {
  return explained(
      history::read_changes(pages(), path, std::move(how), {.after = from, .through = to}, memory_bytes_max, into));
}

zk::Result<void> HistoryReader::rewind(history::Subtree& live, const std::string& root,
                                       const subtree::WalkOptions& options, std::int64_t then) {
  progress_step("reading the history", "changes");
  return explained(subtree_blocking::rewind(live, root, options, then, pages_, memory_bytes_max));
}

history::PageSource HistoryReader::pages() {
  progress_step("reading the history", "changes");
  return pages_.source();
}

zk::Result<void> HistoryReader::explained(zk::Result<void> result) const {
  result = pages_.with_last_gap(std::move(result));
  const zk::Code code = result ? zk::Code::ok : result.error().code;
  if (code == zk::Code::no_auth && result.error().message.contains(wire::concealed_text)) {
    result.error().message +=
        "; log in with --auth as the super user, an operator, or a login with a grant for the path";
  } else if (code == zk::Code::no_auth) {
    result.error().message += "; log in with --auth, or choose a smaller subtree";
  } else if (code == zk::Code::limit_reached) {
    result.error().message += "; choose a smaller subtree";
  }
  return result;
}

}  // namespace quorate::cli::past
