#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "zookeeper/history/undo/scope_reader.hpp"

namespace quorate::history {

// Reads what some sessions have done anywhere in the tree, including the changes that the caller cannot see (H-417).
class SessionReader {
 public:
  // An unseen change has no path and no images. Its type is `deleted`, or else `data_changed`.
  using Visit = std::function<void(const zk::Change&)>;
  struct Coverage {
    zk::Position gap_end{};  // The end of the last gap that was skipped.
    bool is_cut = false;     // The limit of changes was reached.
    bool is_blind = false;   // Changes may be hidden, and the journal does not say whose they are.
  };

  SessionReader(PageSource pages, std::size_t changes_max) : pages_(std::move(pages)), changes_max_(changes_max) {}

  // A query shows nothing below a znode that the caller may not read. This finds the highest ancestor of `path` from
  // which the change at `known` can be seen, and read() then asks there. Errors: those of the PageSource.
  [[nodiscard]] zk::Result<void> find_viewpoint(const std::string& path, zk::Position known);
  // Visits each session's changes of non-ephemeral znodes, oldest first, from a time through a zxid. With
  // `only_deletes` they have their data. An unknown session stands for all. Errors: those of the PageSource.
  [[nodiscard]] zk::Result<Coverage> read(const SessionSpans& sessions, std::int64_t from_ms, std::int64_t through,
                                          bool only_deletes, const Visit& visit) const;
  // The same, from a position.
  [[nodiscard]] zk::Result<Coverage> read_from(const SessionSpans& sessions, zk::Position start, std::int64_t through,
                                               bool only_deletes, const Visit& visit) const;
  // Visits the visible changes of all sessions with their data, from a zxid backwards. It ends after a fixed number of
  // requests, because the history may be long. With `only_deletes`, it leaves out ephemeral znodes and the servers' own
  // deletes. Errors: those of the PageSource.
  [[nodiscard]] zk::Result<Coverage> read_back(std::int64_t newest, bool only_deletes, const Visit& visit) const;
  [[nodiscard]] const PageSource& pages() const { return pages_; }

 private:
  PageSource pages_;
  std::size_t changes_max_;
  std::string viewpoint_ = "/";
};

}  // namespace quorate::history
