#pragma once

// The simulator's state machine: a few registers with read, write and compare-and-set (RAFT-02). It is small enough to
// be obviously correct. It has its own formats, and runs on the same replicated log as the ZooKeeper tree.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/node/application.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::sim {

// A client's write request. `mark` identifies it, and is unique within a run (I-204).
struct RegisterWrite {
  std::uint64_t mark = 0;
  std::uint32_t key = 0;
  bool is_compare_and_set = false;
  std::int64_t expected = 0;
  std::int64_t value = 0;

  friend bool operator==(const RegisterWrite&, const RegisterWrite&) = default;
};

// The format of the registers' log entries and snapshots. The payload of a term's first entry is a single byte, which
// tells whether leases are on.
extern const formats::ContentFormat register_format;

// Encodes the body of a command. `padding` bytes are added to give it a realistic size.
[[nodiscard]] std::string encode(const RegisterWrite& write, std::size_t padding);
// Returns the write in a committed entry. Returns nothing if the entry is not a write, or must be skipped (is "void"),
// for example because it is a duplicate.
[[nodiscard]] std::optional<RegisterWrite> decode_register_write(const node::Committed& committed);

class RegisterStore final : public node::DetachedState {
 public:
  explicit RegisterStore(std::size_t keys) : values_(keys, 0) {}

  struct Applied {
    RegisterWrite write;
    bool took_effect = true;  // False if a compare-and-set found another value than it expected.
  };
  // Applies an entry, and returns the result if it executed a write. Other entries change only the time and the digest.
  std::optional<Applied> apply(const node::Committed& committed);

  [[nodiscard]] std::int64_t value(std::uint32_t key) const { return values_[key]; }
  [[nodiscard]] WallTime time() const { return time_; }
  // A hash of the current values and of all applied entries. It must be equal on all servers at the same index (I-301).
  [[nodiscard]] std::uint64_t digest() const { return digest_ ^ values_digest_; }

  // These write and load a snapshot. The sink rejects an inconsistent snapshot, and must not outlive this object.
  void write_items(const formats::ItemWriter& write, std::uint64_t flipped = 0) const;
  [[nodiscard]] formats::SnapshotSink sink() override;

 private:
  Result<std::uint64_t> load(ByteView block);
  void set(std::size_t key, std::int64_t value);

  std::vector<std::int64_t> values_;
  WallTime time_{};
  std::uint64_t digest_ = 0;         // A running hash of the applied entries.
  std::uint64_t values_digest_ = 0;  // The sum of the hashes of all values. A sum is cheap to update on a write.
  // These are used while a snapshot is loaded.
  std::size_t loaded_ = 0;
  std::uint64_t expected_digest_ = 0;
};

}  // namespace quorate::sim
