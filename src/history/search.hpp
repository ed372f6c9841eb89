#pragma once

// Finds the changes that a getChanges asks for in a row of journal blocks (H-401 to H-406). The result still has to
// pass disclose().

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/changes.hpp>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "wire/disk/journal_format.hpp"
#include "wire/zookeeper/client/changes.hpp"

namespace quorate::history {

// Blocks in ascending order, in memory or on disk. Zxids that lie between two of them are a gap.
class BlockSource {
 public:
  virtual ~BlockSource() = default;

  [[nodiscard]] virtual std::size_t block_count() const = 0;
  [[nodiscard]] virtual const wire::JournalSpan& span_of(std::size_t block) const = 0;
  // nullopt if it is damaged. The view is valid until the next call.
  [[nodiscard]] virtual std::optional<ByteView> body_of(std::size_t block) = 0;
  // The same, but it may leave out the entries if none of them changes `path`, or its subtree if `is_recursive`.
  [[nodiscard]] virtual std::optional<ByteView> body_for(std::size_t block, std::string_view /*path*/,
                                                         bool /*is_recursive*/) {
    return body_of(block);
  }
};

struct SearchBounds {
  std::int64_t applied = 0;  // Later entries are not shown, although a journal that is being replayed has them.
  std::int64_t resumes = 0;  // The first zxid after these blocks that the server has elsewhere, or will record.
  std::size_t read_bytes_max = 16U << 20;
  std::function<bool()> is_late = {};  // If set, it is asked after each block whether to stop.
};

inline constexpr std::size_t page_bytes_max = 1U << 20;

// Fills in `start`, `next`, `state`, `is_incomplete` and `changes`. A page never reaches across a gap.
[[nodiscard]] zk::ChangePage search(BlockSource& blocks, const wire::ChangesRequest& request,
                                    const SearchBounds& bounds);

// Calls `visit(entry, change)` for each change of a body until it returns false. False: the body does not decode.
template <class Visit>
bool for_each_change(ByteView body, std::vector<std::string_view>& excluded, Visit visit) {
  if (!wire::take_journal_exclusions(body, excluded)) {
    return false;
  }
  wire::JournalEntry entry;
  wire::JournalChange change;
  while (!body.empty()) {
    if (!wire::take_journal_entry(body, entry)) {
      return false;
    }
    while (!entry.changes.empty()) {
      if (!wire::take_journal_change(entry.changes, change)) {
        return false;
      }
      if (!visit(entry, change)) {
        return true;
      }
    }
  }
  return true;
}

}  // namespace quorate::history
