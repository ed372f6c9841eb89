#pragma once

// The simulator's state machine: a few registers, written, read and compared-and-set through the log (RAFT-02). Small
// enough to be obviously right. It has formats of its own, and runs on the same replicated log as ZooKeeper does.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/entry/content_format.hpp"
#include "node/application.hpp"
#include "raft/common/entry.hpp"

namespace quorate::sim {

// One write, as its client asked for it. The mark is unique in a run (I-204).
struct RegisterWrite {
  std::uint64_t mark = 0;
  std::uint32_t key = 0;
  bool is_compare_and_set = false;
  std::int64_t expected = 0;
  std::int64_t value = 0;

  friend bool operator==(const RegisterWrite&, const RegisterWrite&) = default;
};

// The registers' log entries and snapshots. A term's start holds one byte, which says whether leases are on.
extern const formats::ContentFormat register_format;

// The body of a command. `padding` makes it as long as a client's would be.
[[nodiscard]] std::string encode(const RegisterWrite& write, std::size_t padding);
// Empty unless the entry is a write that counts.
[[nodiscard]] std::optional<RegisterWrite> decode_register_write(const node::Committed& committed);

class RegisterStore final : public node::DetachedState {
 public:
  explicit RegisterStore(std::size_t keys) : values_(keys, 0) {}

  struct Applied {
    RegisterWrite write;
    bool took_effect = true;  // False: a compare-and-set found something else.
  };
  // Of a write that counts. Other entries change nothing but the time and the digest.
  std::optional<Applied> apply(const node::Committed& committed);

  [[nodiscard]] std::int64_t value(std::uint32_t key) const { return values_[key]; }
  [[nodiscard]] WallTime time() const { return time_; }
  // Of the values as they are and of everything that was ever applied: equal at equal index on every server (I-301).
  [[nodiscard]] std::uint64_t digest() const { return digest_ ^ values_digest_; }

  // To a snapshot and back. The sink refuses what does not hold together, and refers to this object.
  void write_items(const formats::ItemWriter& write, std::uint64_t flipped = 0) const;
  [[nodiscard]] formats::SnapshotSink sink() override;

 private:
  Result<std::uint64_t> load(ByteView block);
  void set(std::size_t key, std::int64_t value);

  std::vector<std::int64_t> values_;
  WallTime time_{};
  std::uint64_t digest_ = 0;         // Of what was applied.
  std::uint64_t values_digest_ = 0;  // Of what is there: a sum over the keys, so that a write costs one of them.
  // While loading.
  std::size_t loaded_ = 0;
  std::uint64_t expected_digest_ = 0;
};

}  // namespace quorate::sim
