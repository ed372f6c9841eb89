#pragma once

// A simulated disk that can lose unsynced data (F-3xx). It models a page cache and directories. In a power loss, each
// unsynced sector and each unsynced directory entry is kept or lost independently. The disk is deterministic, and a
// copy of it is an independent disk with the same contents.

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/storage/disk.hpp"
#include "simulation/sim/kernel/image.hpp"
#include "support/base/prng.hpp"
#include "support/base/result.hpp"

namespace quorate::sim {

class Disk final : public storage::Disk {
 public:
  static constexpr std::size_t sector_bytes = Image::sector_bytes;

  // The effect of a power loss on one unsynced sector, directory entry or file size. A `mangled` sector is filled with
  // garbage, whereas a `mangled` directory entry or size is simply lost. lose_power(seed) never mangles a log segment,
  // because the log assumes that sector writes are atomic.
  enum class Fate : std::uint8_t { kept, lost, mangled };
  using Judge = std::function<Fate()>;

  // Simulates a power loss. Synced data stays, and the seed or `judge` decides the fate of each unsynced piece. All
  // open files become invalid.
  void lose_power(std::uint64_t seed);
  void lose_power(const Judge& judge, bool spares_segments = false);
  // Simulates a process restart. The page cache survives, all open files become invalid, and all locks are released.
  void restart();

  // Crashes the process at the n-th modifying operation from now, where 1 is the next. With `takes_effect`, that
  // operation still changes the page cache. In either case, it and all later operations fail until restart().
  void crash_at(std::uint64_t operation, bool takes_effect);
  // Makes the n-th modifying operation from now fail. If that is a sync, the dirty pages are marked clean without being
  // written, as on Linux.
  void fail_at(std::uint64_t operation, ErrorCode code);
  // Cancels a pending crash_at() or fail_at().
  void fail_no_more() { fail_at_ = crash_at_ = 0; }
  // Simulates bad sectors (F-304). From now on, reads that overlap [offset, end) fail. The file must exist.
  void fail_reads(const std::string& path, std::uint64_t offset, std::uint64_t end = UINT64_MAX);
  void mend_sectors();
  // Simulates file system damage (F-304). After fail(), either opening the file or reading its size fails. The file
  // must exist.
  enum class Access : std::uint8_t { open, size };
  void fail(const std::string& path, Access access);
  // A transient fault, which makes calls fail but changes no data (F-313). It survives a restart of the process.
  struct Passing {
    ErrorCode code = ErrorCode::io;
    std::uint64_t call = 0;  // The n-th call of any kind from now fails. 0 turns this off.
    // Files whose names have one of these suffixes cannot be read. Unless `code` is `io`, opening them fails too.
    std::vector<std::string> endings = {};
  };
  void set_passing(std::optional<Passing> passing) { passing_ = std::move(passing); }
  [[nodiscard]] const std::optional<Passing>& passing() const { return passing_; }
  // Swaps the contents of two top-level directories, to simulate mounting or unmounting a volume. No process may be
  // running.
  void exchange(const std::string& one, const std::string& other);
  void erase_all(const std::string& directory);
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  // Simulates a backup on the same disk that holds a hard link to this file. The file must exist.
  void back_up(const std::string& path) { backups_.push_back(names_.at(path)); }
  // Replaces every file with a copy that has a new inode, as restoring a backup would (F-706).
  void copy_files();
  // Copies the files back over those of `old`, which is an earlier state of this disk, from before a copy_files(). A
  // file that `old` has too keeps the inode and the creation time that it has there.
  void copy_files_over(const Disk& old);
  // While this is set, every sync of a file fails (F-306).
  void set_failing(bool is_failing) { is_failing_ = is_failing; }
  // While this is set, every change fails, as if the file system had been remounted read-only (F-309).
  void set_read_only(bool is_read_only) { is_read_only_ = is_read_only; }
  // While this is set, each directory is a separate file system, so renames between directories fail.
  void set_parted(bool is_parted) { is_parted_ = is_parted; }
  // Replaces the disk with an empty one.
  void replace();
  [[nodiscard]] std::uint64_t operations() const { return operations_; }
  [[nodiscard]] std::uint64_t syncs() const { return syncs_; }  // Counts the syncs of both files and directories.
  // Returns a copy with only the data that is certain to survive a power loss. Damaged files stay damaged in the copy,
  // but other faults, such as a full or read-only disk, are cleared.
  [[nodiscard]] Disk durable_copy() const;

  // The kinds of disk operation at which faults are injected, so that the production code needs no hooks (F-005). For
  // each kind, Strikes counts the injected errors (`failed`) and the injected crashes (`last`).
  enum class Operation : std::uint8_t { create, make_directory, write, truncate, sync, sync_directory, rename, remove };
  struct Strikes {
    std::uint64_t failed = 0;
    std::uint64_t last = 0;
  };
  using StrikesByOperation = std::array<Strikes, 8>;
  [[nodiscard]] const StrikesByOperation& strikes() const { return strikes_; }
  [[nodiscard]] bool has_crashed() const { return crashed_; }
  // Returns whether an injected fault may make a call fail. Bad sectors and crashes do not count.
  [[nodiscard]] bool has_faults() const {
    return is_read_only_ || is_failing_ || capacity_ != UINT64_MAX || fail_at_ > operations_ || passing_.has_value();
  }

  // These damage a file durably, without the server's knowledge (F-304, F-305).
  void corrupt(const std::string& path, std::uint64_t offset, std::uint8_t mask);
  void overwrite(const std::string& path, std::uint64_t offset, ByteView bytes);
  void cut_off(const std::string& path, std::uint64_t size);
  void erase(const std::string& path);
  // Creates an unsynced file, as an application would. If `same_as` is given, the new file is a hard link to that one.
  void plant(const std::string& path, ByteView bytes, const std::string& same_as = {});
  // Returns the bytes that a reader would see now. The file must exist.
  [[nodiscard]] std::string contents(const std::string& path) const;
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] bool holds(const std::string& path) const { return names_.contains(path); }
  // Counts the paths that start with `beginning` and contain `part`.
  [[nodiscard]] std::size_t count(std::string_view beginning, std::string_view part = {}) const;

  Result<std::unique_ptr<storage::File>> open(const std::string& path, Open how) override;
  Result<void> make_directory(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<bool> exists(const std::string& path) override;
  bool is_shared(const std::string& path) override;
  std::uint64_t birth_of(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> link(const std::string& from, const std::string& to) override;
  Result<std::uint64_t> inode_of(const std::string& path) override;
  Result<void> sync_directory(const std::string& path) override;
  Result<std::uint64_t> free_bytes(const std::string& path) override;
  Result<std::unique_ptr<storage::File>> lock(const std::string& path) override;

 private:
  class OpenFile;
  enum class Content : std::uint64_t {};  // Identifies a file's contents, like an inode number.
  // Sectors [first, end).
  struct Sectors {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
  };
  struct Bytes {
    bool is_directory = false;
    Image cache;
    Image durable;
    std::vector<Sectors> dirty;  // The unsynced ranges. They are unsorted, and may overlap.
    std::uint64_t unreadable_from = UINT64_MAX;
    std::uint64_t unreadable_end = UINT64_MAX;
    std::optional<Access> failing = std::nullopt;

    void soil(std::uint64_t from, std::uint64_t to);
    void merge();
  };
  // A directory change that is not durable yet. It removes the name `from`, and links the name `to` to `content`.
  // Either name may be empty.
  struct NameChange {
    std::string from;
    std::string to;
    Content content{};
  };
  using Names = std::map<std::string, Content, std::less<>>;

  // Returns an error if a transient fault hits this call. If `path` is given, it is matched against Passing::endings.
  Result<void> begin_call(std::string_view path = {});
  // An operation makes its change only if begin_operation() succeeds. If the process is to crash right after that
  // change, end_operation() fails.
  Result<void> begin_operation(Operation operation);
  Result<void> end_operation() const;
  Result<void> create(Operation operation, const std::string& path);
  void change_names(NameChange change);
  static void apply(const NameChange& change, Names& names);
  static void lose_sector(Bytes& bytes, std::uint64_t sector, Fate fate);
  void lose_bytes(Bytes& bytes, const Judge& judge);
  void drop_unnamed();
  Bytes* find(std::uint64_t epoch, Content content);
  Result<void> write(Bytes& bytes, std::uint64_t offset, ByteView from);
  Result<void> sync(Bytes& bytes, bool with_size);
  Result<void> truncate(Bytes& bytes, std::uint64_t size);

  [[nodiscard]] Bytes& at(Content content) { return *contents_[std::to_underlying(content)]; }
  [[nodiscard]] const Bytes& at(Content content) const { return *contents_[std::to_underlying(content)]; }
  Content make(Bytes bytes);

  std::vector<std::optional<Bytes>> contents_;  // Indexed by Content. The slot of a deleted file is empty.
  Names names_;
  std::uint64_t changes_of_names_ = 0;
  bool is_parted_ = false;
  Names durable_names_;
  std::vector<NameChange> changes_;
  std::vector<Content> backups_;
  std::set<std::string> locks_;
  std::uint64_t epoch_ = 1;  // Rises with each restart, which invalidates the files that were opened before.
  std::uint64_t operations_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t capacity_ = UINT64_MAX;
  bool is_read_only_ = false;
  bool is_failing_ = false;
  std::uint64_t crash_at_ = 0;
  bool crash_takes_effect_ = false;
  std::uint64_t fail_at_ = 0;
  ErrorCode fail_with_ = ErrorCode::io;
  bool crashed_ = false;
  std::optional<Passing> passing_;
  StrikesByOperation strikes_{};
};

[[nodiscard]] std::string_view name_of(Disk::Operation operation);

}  // namespace quorate::sim
