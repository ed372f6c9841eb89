#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "history/recorder.hpp"
#include "history/times.hpp"
#include "storage/disk.hpp"

namespace quorate::journal {

struct JournalConfig {
  std::string directory{};
  std::uint64_t cluster_high = 0;
  std::uint64_t cluster_low = 0;
  std::int64_t age_ms_max = 86'400'000;
  std::uint64_t bytes_max = 1U << 30;
  std::uint64_t reserved_bytes = 256U << 20;  // Of the free space. The journal takes a tenth of the rest at most.
  std::uint16_t page_bytes = 4096;            // A power of two. Large blocks end at a multiple of it.
  // While more than this is recorded, blocks are not compressed, so that a server at full load loses no time to that.
  std::uint64_t packed_bytes_a_ms = 2000;
};

// Zxids that the journal lacks, wholly or in part.
struct JournalGap {
  std::int64_t first = 0;
  std::int64_t last = 0;
};

struct JournalSummary {
  static constexpr std::size_t newest_gaps_max = 16;

  std::optional<wire::JournalSpan> oldest{};  // The first block.
  std::uint64_t bytes = 0;
  std::int64_t last_time = 0;  // Of the newest block.
  bool is_full = false;        // Its size, and not the age of its files, decides how far it reaches.
  std::uint64_t gaps = 0;
  std::vector<JournalGap> newest_gaps{};  // Oldest first.
  std::int64_t whole_through = 0;         // The last zxid whose end was written.
  std::int64_t failed_through = 0;        // The last zxid that could not be written.
  std::size_t other_files = 0;            // Another cluster's, a newer version's, or unreadable.
};

// Gaps come in ascending order. One that touches the last is joined with it.
void add_journal_gap(JournalSummary& summary, JournalGap gap);

// The files of the history (docs/internals/formats/journal.md), and an index of their blocks in memory.
//
// No error is final: a block that cannot be written or read is a gap. But a block is never shown unless it is what this
// cluster has committed. One thread at a time may use it. Times are milliseconds since 1970.
class Journal final : private history::BlockSource {
 public:
  Journal(storage::Disk& disk, JournalConfig config) : disk_(disk), config_(std::move(config)) {}

  // For a server, before it applies an entry. Cuts off a torn tail, an entry that lacks its last parts, and the blocks
  // beyond `log_end`, which is the last zxid of the log: a log that has lost entries gives their zxids to others.
  // Returns the span of the last block, if any. It reads only the newest file. After an error the journal must not be
  // used, and nothing was cut because of it.
  Result<std::optional<wire::JournalSpan>> recover(std::int64_t log_end);
  // The `log_end` of a log that is being repaired. It gets back the same entries, of which the journal may be the last
  // copy.
  static constexpr std::int64_t keep_all = INT64_MAX;
  // How much recover() has cut off.
  [[nodiscard]] std::uint64_t bytes_cut() const { return bytes_cut_; }
  // Reads the headers of all blocks, and changes nothing. It precedes all calls below.
  history::FinalAcls load_index(std::int64_t now, history::FinalAclsConfig acls_config = {});
  // The exclusions under which the block that recover() has returned was written.
  [[nodiscard]] const std::vector<std::string>& recovered_exclusions() const { return recovered_exclusions_; }

  // Blocks come in ascending order, and only searches may come between the parts of an entry.
  // Errors: no_space, and those of the disk.
  Result<void> append(const history::Block& block);
  // Makes all that was appended durable (H-302).
  Result<void> sync();
  // Deletes the oldest files beyond the limits on age and size (H-305).
  Result<void> expire(std::int64_t now);
  // Deletes every change that the erasure covers, those of up to a second later that share a block with one, and all
  // files that it cannot read. Returns the last zxid that it has deleted, or 0.
  Result<std::int64_t> erase(const wire::Erasure& erasure);

  [[nodiscard]] zk::ChangePage find(const wire::ChangesRequest& request, const history::SearchBounds& bounds);
  [[nodiscard]] std::optional<std::int64_t> find_step(const history::TimeStep& step) {
    return history::find_step(*this, step);
  }
  [[nodiscard]] const JournalConfig& config() const { return config_; }
  [[nodiscard]] JournalSummary summary();
  // The span of the last block, which may have been deleted since.
  [[nodiscard]] const std::optional<wire::JournalSpan>& end() const { return end_; }

 private:
  struct JournalFile {
    std::string name{};
    std::uint64_t bytes = 0;
    std::size_t blocks = 0;
    std::int64_t first_time = 0;
    std::int64_t last_time = 0;
  };
  struct Stored {
    wire::JournalHeader header{};
    const JournalFile* file = nullptr;
    std::uint64_t offset = 0;  // Of its header.
    bool is_damaged = false;
  };

  [[nodiscard]] std::size_t block_count() const override { return blocks_.size(); }
  [[nodiscard]] const wire::JournalSpan& span_of(std::size_t block) const override {
    return blocks_[block].header.span;
  }
  [[nodiscard]] std::optional<ByteView> body_of(std::size_t block) override;
  [[nodiscard]] std::optional<ByteView> body_for(std::size_t block, std::string_view path, bool is_recursive) override;
  [[nodiscard]] storage::File* file_of(const Stored& stored);

  [[nodiscard]] std::string path_of(const std::string& name) const { return config_.directory + "/" + name; }
  [[nodiscard]] std::string name_for(std::int64_t first) const;
  [[nodiscard]] bool is_own(const std::string& name) const;
  [[nodiscard]] Result<std::vector<std::string>> list_files();
  Result<std::unique_ptr<storage::File>> open_file(const std::string& name);
  [[nodiscard]] Result<wire::JournalHeader> read_header(storage::File& file, std::uint64_t offset,
                                                        std::uint64_t size) const;
  // The view is into a buffer that the next call overwrites.
  Result<ByteView> read_body(storage::File& file, const wire::JournalHeader& header, std::uint64_t offset);
  Result<std::optional<wire::JournalSpan>> recover_file(const std::string& name, std::int64_t log_end);
  void index_file(const std::string& name, std::int64_t now);
  void add_to_index(const wire::JournalHeader& header, std::uint64_t offset);
  Result<void> append_if_allowed(const history::Block& block);
  [[nodiscard]] bool needs_new_file(const wire::JournalSpan& span) const;
  [[nodiscard]] std::optional<std::string> pack(const history::Block& block);
  Result<void> write(const history::Block& block);
  Result<void> write_block(const wire::JournalHeader& header, ByteView body, std::uint64_t offset);
  void trim_buffer();
  Result<void> begin_file(std::int64_t first);
  Result<void> close_file();
  Result<void> remove_oldest_file();
  void remove_other_files(std::int64_t before);
  Result<void> cut_oldest_file(std::size_t blocks);
  [[nodiscard]] std::uint64_t weight() const;
  [[nodiscard]] std::uint64_t file_bytes() const;

  storage::Disk& disk_;
  JournalConfig config_;
  std::deque<JournalFile> files_;  // Oldest first.
  std::vector<JournalFile> other_files_;
  std::deque<Stored> blocks_;
  std::optional<wire::JournalSpan> end_;
  std::unique_ptr<storage::File> writing_;  // The last of `files_`, or null.
  std::uint64_t unsynced_bytes_ = 0;
  std::uint64_t bytes_allowed_ = UINT64_MAX;  // As of the last expire().
  std::unique_ptr<storage::File> reading_;    // Of `read_file_`, within one call.
  const JournalFile* read_file_ = nullptr;
  std::string buffer_;
  std::string unpacked_;
  std::uint64_t packing_debt_ = 0;  // Bytes that were recorded lately. It shrinks as the log's time passes.
  std::vector<std::string> recovered_exclusions_;
  std::int64_t failed_through_ = 0;
  std::uint64_t bytes_cut_ = 0;
  std::optional<JournalSummary> gaps_;  // Only the figures about gaps. Empty if they have to be counted again.
};

}  // namespace quorate::journal
