#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/client.hpp>
#include <quorate/subtree.hpp>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/history/pages.hpp"

namespace quorate::subtree_blocking {

// Reads a cluster's history with blocking calls. If the client's server lacks some changes, it asks the other servers
// that it can find (H-402). Requests are retried after transient errors.
//
// Errors of all calls: unimplemented (none of them keeps history), history_gap (the cluster was replaced meanwhile),
// and those of the client.
class HistoryPages {
 public:
  // Builds the error for a page that none of the servers that answered has kept. `unasked` is that of unasked().
  using GapError = zk::Error (*)(const zk::ChangePage& page, const std::string& unasked);
  // Returns "HOST:PORT" for servers beyond those that the client knows. `config` is the text of /zookeeper/config.
  using ServerSearch = std::vector<std::string> (*)(const zk::Options& options, const std::string& config);

  // `on_changes` is called with the number of changes in each page that is read through source().
  HistoryPages(zk::Client& client, GapError gap_error, std::function<void(std::size_t)> on_changes = {},
               ServerSearch search = nullptr)
      : client_(client), gap_error_(gap_error), on_changes_(std::move(on_changes)), search_(search) {}

  // Reads one page of changes, and asks the other servers if the connected server lacks them. If none has them,
  // the page's state is not_kept, and its `next` is the nearest position at which some server's history continues.
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query);
  // After a page that is not kept, this is empty if all members have answered. Otherwise it is a clause to append to a
  // message, such as ", but 2 of the 3 members could not be asked".
  [[nodiscard]] std::string unasked() const;
  // Returns the zxid at `moment`. The default moment, now, includes every write acknowledged before the call. Errors:
  // history_gap for a time that the history does not cover, bad_arguments for a zxid that the cluster has not reached.
  [[nodiscard]] zk::Result<std::int64_t> zxid_of(const zk::Moment& moment);
  // Runs history::read_changes() on the pages of source().
  [[nodiscard]] zk::Result<void> read(const std::string& path, const zk::ChangeQuery& how, history::Range range,
                                      std::size_t bytes_max, history::NetChanges& into);
  // Returns page() as a callback for the algorithms in src/zookeeper/history. This object must outlive the callback.
  [[nodiscard]] history::PageSource source();
  // Returns `result`, except that a history_gap error is replaced by the more detailed error that `gap_error` built
  // when source() last found a page missing.
  [[nodiscard]] zk::Result<void> with_last_gap(zk::Result<void> result) const;

 private:
  [[nodiscard]] zk::Result<zk::ChangePage> ask(zk::Client& client, const std::string& path,
                                               const zk::ChangeQuery& query);
  void connect_to_others();

  zk::Client& client_;
  const GapError gap_error_;
  const std::function<void(std::size_t)> on_changes_;
  const ServerSearch search_;
  std::optional<std::vector<zk::Client>> others_;  // One session with each server, opened on first use.
  std::size_t members_ = 0;                        // It is 0 if the number of members is unknown.
  std::size_t answers_ = 0;                        // How many of `others_` have answered for the last page.
  std::string cluster_id_;
  std::optional<zk::Error> last_gap_;
};

// The error for a zxid in the future.
[[nodiscard]] std::unexpected<zk::Error> not_reached(std::int64_t zxid, std::int64_t newest);

}  // namespace quorate::subtree_blocking
