#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "history/recorder.hpp"
#include "journal/journal.hpp"
#include "sim/journal/history_stage.hpp"
#include "sim/kernel/disk.hpp"
#include "sim/zookeeper/history_host.hpp"

namespace quorate::sim {

// JournalHost runs the real recorder and journal of one machine, on a separate disk that fills up, fails and is
// damaged. Blocks, files and limits are small, so that even a short run has many boundaries and deletes old files. The
// host itself queries pages at those boundaries (H-702), and passes every page to the checker. It sometimes starts with
// the history off, and sometimes proposes an erasure.
class JournalHost final : public HistoryHost {
 public:
  JournalHost(HistoryStage& stage, Prng prng);

  void start(replica::Replica& replica, const formats::StreamId& process) override;
  void end(bool loses_power) override;
  void tick() override;
  void flush() override;
  [[nodiscard]] replica::HistoryAnswer answer(const replica::HistoryRequest& request) override;

 private:
  void follow_rules();
  void erase();
  void check_unrecorded(const zk::ChangePage& page);
  void write_blocks();
  void strike_disk();
  void audit();
  [[nodiscard]] zk::ChangePage find(const wire::ChangesRequest& request, tree::CredentialsView credentials);
  [[nodiscard]] std::int64_t applied() const { return raw(replica_->zxid_of(replica_->applied())); }

  HistoryStage& stage_;
  Prng prng_;
  Disk disk_;
  journal::JournalConfig journal_config_;
  history::RecorderConfig recorder_config_;
  std::uint64_t fault_odds_ = 0;       // One in this many ticks injects a disk fault. 0 means never.
  bool is_damaged_ = false;            // A disk fault has occurred, so synced data may be lost.
  std::int64_t durable_ = 0;           // The journal reached this zxid when it was last synced.
  std::int64_t oldest_block_end_ = 0;  // The last zxid of the oldest block when the previous process ended.
  std::uint64_t erasure_odds_ = 0;     // One in this many ticks proposes an erasure. 0 means never.
  bool is_off_at_times_ = false;
  std::int64_t reached_ = 0;  // The highest zxid that has been offered to the journal.
  // The zxid ranges (first to last) that were first applied while the history was off.
  std::map<std::int64_t, std::int64_t> unrecorded_;

  replica::Replica* replica_ = nullptr;      // The fields from here on belong to the running process.
  std::optional<journal::Journal> journal_;  // Empty if it could not be opened.
  std::optional<history::Recorder> recorder_;
  std::optional<history::ReplayGuard> guard_;
  bool is_off_ = false;
  wire::Erasure erased_;  // The last erasure that was carried out in the files and the recorder.
  std::uint64_t blocks_written_ = 0;
  zk::Position border_{};  // The end of the last page that audit() read.
};

}  // namespace quorate::sim
