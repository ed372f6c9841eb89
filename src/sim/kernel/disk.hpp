#pragma once

// A disk that forgets what was not synced (F-3xx): a page cache over sectors, and names over directories, each of which
// survives a power loss on its own or not. Deterministic; a copy is an independent disk with the same contents.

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

#include "base/prng.hpp"
#include "base/result.hpp"
#include "sim/kernel/image.hpp"
#include "storage/disk.hpp"

namespace quorate::sim {

class Disk final : public storage::Disk {
 public:
  static constexpr std::size_t sector_bytes = Image::sector_bytes;

  // What a power loss does to one unsynced sector, name or size; `mangled` is for sectors, and `lost` for the others.
  // A seed mangles no sector of a log segment, because the log relies on whole sectors. Damage does that.
  enum class Fate : std::uint8_t { kept, lost, mangled };
  using Judge = std::function<Fate()>;

  // Loses power: what was synced stays, the rest is judged piece by piece. All open files are void.
  void lose_power(std::uint64_t seed);
  void lose_power(const Judge& judge, bool spares_segments = false);
  // The process ends, the machine goes on: the page cache stays. All open files are void, locks are free.
  void restart();

  // The n-th operation from now that changes something (1 is the next) is the last one of the process: it takes effect
  // in the page cache or not, and it and all later ones fail until the restart.
  void crash_at(std::uint64_t operation, bool takes_effect);
  // The n-th operation from now fails once. A failed sync leaves its pages clean but not on disk.
  void fail_at(std::uint64_t operation, ErrorCode code);
  // What was told before and has not come to pass never will.
  void fail_no_more() { fail_at_ = crash_at_ = 0; }
  // From now on reads of this file that touch these bytes fail: bad sectors (F-304). The file exists.
  void fail_reads(const std::string& path, std::uint64_t offset, std::uint64_t end = UINT64_MAX);
  void mend_sectors();
  // From now on this file cannot be opened, or not asked for its size: damage of the file system (F-304). It exists.
  enum class Access : std::uint8_t { open, size };
  void fail(const std::string& path, Access access);
  // Faults that pass without changing a byte (F-313). They outlast the process.
  struct Passing {
    ErrorCode code = ErrorCode::io;
    std::uint64_t call = 0;  // The n-th call of any kind from now fails; 0: none.
    // Files whose names end in one of these cannot be read, or for an error of the environment, not even opened.
    std::vector<std::string> endings = {};
  };
  void set_passing(std::optional<Passing> passing) { passing_ = std::move(passing); }
  [[nodiscard]] const std::optional<Passing>& passing() const { return passing_; }
  // Two directories at the top trade their contents, as a volume and its mount point do. No process is running.
  void exchange(const std::string& one, const std::string& other);
  void erase_all(const std::string& directory);
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  // A backup elsewhere on this disk has a hard link to this file, which exists.
  void back_up(const std::string& path) { backups_.push_back(names_.at(path)); }
  // All that is on it is a copy, made file by file: of a backup that is put back (F-706).
  void copy_files();
  // From now on each sync fails, or none does any more (F-306).
  void set_failing(bool is_failing) { is_failing_ = is_failing; }
  // Nothing can be changed: the file system was mounted again so after an error (F-309).
  void set_read_only(bool is_read_only) { is_read_only_ = is_read_only; }
  // Each directory is a file system of its own: nothing is renamed from one into another.
  void set_parted(bool is_parted) { is_parted_ = is_parted; }
  // An empty one takes its place.
  void replace();
  [[nodiscard]] std::uint64_t operations() const { return operations_; }
  [[nodiscard]] std::uint64_t syncs() const { return syncs_; }  // Of files and of directories.
  // What the disk surely holds after a loss of power, without the failures that it was told to have.
  [[nodiscard]] Disk durable_copy() const;

  // F-005: production's points of failure are its operations on the disk. How often one failed, and how often one was
  // the last of its process, before it or behind it.
  enum class Operation : std::uint8_t { create, make_directory, write, truncate, sync, sync_directory, rename, remove };
  struct Strikes {
    std::uint64_t failed = 0;
    std::uint64_t last = 0;
  };
  using StrikesByOperation = std::array<Strikes, 8>;
  [[nodiscard]] const StrikesByOperation& strikes() const { return strikes_; }
  [[nodiscard]] bool has_crashed() const { return crashed_; }
  // Whether a call may fail for another reason than a bad sector or a crash.
  [[nodiscard]] bool has_faults() const {
    return is_read_only_ || is_failing_ || capacity_ != UINT64_MAX || fail_at_ > operations_ || passing_.has_value();
  }

  // Changes bytes behind everyone's back, durably (F-304, F-305).
  void corrupt(const std::string& path, std::uint64_t offset, std::uint8_t mask);
  void overwrite(const std::string& path, std::uint64_t offset, ByteView bytes);
  void cut_off(const std::string& path, std::uint64_t size);
  void erase(const std::string& path);
  // An application's own file appears, not synced. It is a second name of `same_as`, if that is given.
  void plant(const std::string& path, ByteView bytes, const std::string& same_as = {});
  // What a reader would see now. The file exists.
  [[nodiscard]] std::string contents(const std::string& path) const;
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] bool holds(const std::string& path) const { return names_.contains(path); }
  // How many names begin so, and contain `part`.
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
  enum class Content : std::uint64_t {};  // Names the bytes behind a name (an inode).
  // Sectors [first, end).
  struct Sectors {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
  };
  struct Bytes {
    bool is_directory = false;
    Image cache;
    Image durable;
    std::vector<Sectors> dirty;  // As they came; they may overlap.
    std::uint64_t unreadable_from = UINT64_MAX;
    std::uint64_t unreadable_end = UINT64_MAX;
    std::optional<Access> failing = std::nullopt;

    void soil(std::uint64_t from, std::uint64_t to);
    void merge();
  };
  // A change of names that is not durable yet. `to` appears with `content`, `from` goes; either may be empty.
  struct NameChange {
    std::string from;
    std::string to;
    Content content{};
  };
  using Names = std::map<std::string, Content, std::less<>>;

  // Every call begins with this. `path` is given for the calls that `endings` applies to.
  Result<void> begin_call(std::string_view path = {});
  // An operation makes its change only if begin_operation() succeeds. It may still be the last one of its process: then
  // end_operation() fails.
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

  // The contents of a name.
  [[nodiscard]] Bytes& at(Content content) { return *contents_[std::to_underlying(content)]; }
  [[nodiscard]] const Bytes& at(Content content) const { return *contents_[std::to_underlying(content)]; }
  Content make(Bytes bytes);

  std::vector<std::optional<Bytes>> contents_;  // By content; what was dropped is none.
  Names names_;
  std::uint64_t changes_of_names_ = 0;
  bool is_parted_ = false;
  Names durable_names_;
  std::vector<NameChange> changes_;
  std::vector<Content> backups_;
  std::set<std::string> locks_;
  std::uint64_t epoch_ = 1;  // Files of an earlier one are void.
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
