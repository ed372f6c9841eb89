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

#include "history/pages.hpp"

namespace quorate::subtree_api {

// Reads a cluster's history for a thread that waits. What the client's server lacks, it looks for on the other servers
// of the client's options (H-402), and it repeats a request that fails for a passing reason.
//
// Errors of all calls: unimplemented (no server keeps history), history_gap (the cluster was replaced meanwhile), and
// those of the client.
class HistoryPages {
 public:
  // Words the error for a page that no server keeps.
  using GapError = zk::Error (*)(const zk::ChangePage& page);

  // `on_changes` is told how many changes each page of source() has.
  HistoryPages(zk::Client& client, GapError gap_error, std::function<void(std::size_t)> on_changes = {})
      : client_(client), gap_error_(gap_error), on_changes_(std::move(on_changes)) {}

  // The page is not_kept only if it is so on all servers, and then it names the nearest end of the gap.
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query);
  // The present includes all that was acknowledged before the call. Errors: history_gap for a time that is not kept,
  // bad_arguments for a zxid that the cluster has not reached.
  [[nodiscard]] zk::Result<std::int64_t> zxid_of(const zk::Moment& moment);
  // As history::read_changes().
  [[nodiscard]] zk::Result<void> read(const std::string& path, const zk::ChangeQuery& how, history::Range range,
                                      std::size_t bytes_max, history::NetChanges& into);
  // page(), for the pure code that reads on by itself. It refers to this object.
  [[nodiscard]] history::PageSource source();
  // Replaces a history_gap of that code with the error for the page that has caused it.
  [[nodiscard]] zk::Result<void> with_last_gap(zk::Result<void> result) const;

 private:
  [[nodiscard]] zk::Result<zk::ChangePage> ask(zk::Client& client, const std::string& path,
                                               const zk::ChangeQuery& query);
  void connect_to_others();

  zk::Client& client_;
  const GapError gap_error_;
  const std::function<void(std::size_t)> on_changes_;
  std::optional<std::vector<zk::Client>> others_;  // Opened when they are first needed.
  std::string cluster_id_;
  std::optional<zk::Error> last_gap_;
};

// The error for a zxid in the future.
[[nodiscard]] std::unexpected<zk::Error> not_reached(std::int64_t zxid, std::int64_t newest);

}  // namespace quorate::subtree_api
