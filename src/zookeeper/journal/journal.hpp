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

#include "replicated_log/storage/disk.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/history/times.hpp"
#include "zookeeper/journal/block_packer.hpp"

namespace quorate::journal {

struct JournalConfig {
  std::string directory{};
  std::uint64_t cluster_high = 0;
  std::uint64_t cluster_low = 0;
  std::int64_t age_ms_max = 86'400'000;
  std::uint64_t bytes_max = 1U << 30;
  // The disk space to leave free. The journal may use at most a tenth of the space that is available beyond this
  // reserve.
  std::uint64_t reserved_bytes = 256U << 20;
  std::uint16_t page_bytes = 4096;  // A power of two. Large blocks end at a multiple of it.
  // Above this rate of recording, in bytes per millisecond, only blocks of large changes are compressed.
  std::uint64_t packed_bytes_a_ms = 2000;
};

// A range of zxids whose changes are wholly or partly missing from the journal.
struct JournalGap {
  std::int64_t first = 0;
  std::int64_t last = 0;
};

struct JournalSummary {
  static constexpr std::size_t newest_gaps_max = 16;

  std::optional<wire::JournalSpan> oldest{};  // The first block.
  std::uint64_t bytes = 0;
  std::int64_t last_time = 0;  // The time of the last entry in the newest block.
  bool is_full = false;        // The size limit, and not the age limit, determines how far back the journal reaches.
  std::uint64_t gaps = 0;
  std::vector<JournalGap> newest_gaps{};  // Oldest first.
  std::int64_t whole_through = 0;         // The zxid of the last entry that was written completely.
  std::int64_t failed_through = 0;        // The last zxid that could not be written.
  // The number of files that are unreadable, or belong to another cluster or a newer release.
  std::size_t other_files = 0;
};

// Adds a gap, and merges it with the previous one if they touch. Gaps must be added in ascending order.
void add_journal_gap(JournalSummary& summary, JournalGap gap);

// The files of the history (docs/internals/formats/journal.md), and an in-memory index of their blocks.
//
// A block that cannot be written or read is not fatal, and becomes a gap. A block is served only if it holds what this
// cluster has committed. The class is not thread-safe. Times are milliseconds since 1970.
class Journal final : private history::BlockSource {
 public:
  Journal(storage::Disk& disk, JournalConfig config) : disk_(disk), config_(std::move(config)) {}

  // Call at server startup, before any entry is applied. Reads only the newest file, and returns the span of the last
  // block, if any. It truncates a torn tail, an entry that lacks its last parts, and the blocks beyond `log_end`, the
  // log's last zxid. Those blocks must go because a log that has lost entries reuses their zxids. An error never causes
  // truncation, but the journal must not be used after one.
  Result<std::optional<wire::JournalSpan>> recover(std::int64_t log_end);
  // Pass this as `log_end` while the log is being repaired. The repair restores the same entries, and the journal may
  // be their last copy.
  static constexpr std::int64_t keep_all = INT64_MAX;
  // The number of bytes that recover() has truncated.
  [[nodiscard]] std::uint64_t bytes_cut() const { return bytes_cut_; }
  // Builds the index from the headers of all blocks, without changing any file. Call it before any method below.
  history::FinalAcls load_index(std::int64_t now, history::FinalAclsConfig acls_config = {});
  // The excluded paths that are recorded in the last block that recover() found.
  [[nodiscard]] const std::vector<std::string>& recovered_exclusions() const { return recovered_exclusions_; }

  // Blocks must be appended in ascending order. Between the parts of one entry, the only other calls allowed are
  // searches. Fails with no_space or a disk error.
  Result<void> append(const history::Block& block);
  // Makes all that was appended durable (H-302).
  Result<void> sync();
  // Deletes the oldest files beyond the limits on age and size (H-305).
  Result<void> expire(std::int64_t now);
  // Deletes every block that has a change covered by the erasure, and all unreadable files. Such a block may also hold
  // up to a second of later changes. Returns the last deleted zxid, or 0.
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
    std::uint64_t offset = 0;  // The offset of the block's header in its file.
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
  std::unique_ptr<storage::File> writing_;  // The last of `files_` while it is open for appending, or null.
  std::uint64_t unsynced_bytes_ = 0;
  std::uint64_t bytes_allowed_ = UINT64_MAX;  // The size limit that the last expire() computed.
  std::unique_ptr<storage::File> reading_;    // The open handle of `read_file_`, cached for the duration of one call.
  const JournalFile* read_file_ = nullptr;
  std::string buffer_;
  std::string unpacked_;
  BlockPacker packer_{config_.packed_bytes_a_ms};
  std::vector<std::string> recovered_exclusions_;
  std::int64_t failed_through_ = 0;
  std::uint64_t bytes_cut_ = 0;
  std::optional<JournalSummary> gaps_;  // A cache of the summary's gap fields. Empty if they must be recomputed.
};

}  // namespace quorate::journal
