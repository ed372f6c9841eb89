#pragma once

// The files that are attached to snapshots. Each snapshot has names of its own for them in the snapshots'
// directory. They are hard links, so snapshots share a file with each other and with the application.

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "formats/disk/attachment_list.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

class DataDirectory;

[[nodiscard]] std::string attachment_path(const DataDirectory& directory, const formats::AttachmentId& id);
// Those that have their final names. It makes no call if the application's format has no attachments.
Result<std::vector<formats::AttachmentId>> list_attachments(const DataDirectory& directory);

// Computes the checksum of a file, one piece at a time.
class FileChecksum {
 public:
  // `is_uncached`: it reads past the page cache.
  static Result<FileChecksum> open(Disk& disk, const std::string& path, bool is_uncached = false);

  // Returns how many bytes it has read.
  Result<std::uint64_t> step();
  [[nodiscard]] bool is_done() const { return offset_ == bytes_; }
  [[nodiscard]] std::uint64_t value() const { return value_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] File& file() const { return *file_; }

 private:
  std::unique_ptr<File> file_;
  std::string path_;
  bool is_uncached_ = false;
  std::uint64_t bytes_ = 0;
  std::uint64_t offset_ = 0;
  std::uint64_t value_ = 0;
  std::string piece_;
};

// Compares the attachments of one snapshot with their list, and reports damage to the AttachmentKeeper.
class AttachmentCheck {
 public:
  // Without `reads_contents` it compares only the sizes.
  AttachmentCheck(DataDirectory& directory, Index snapshot, std::vector<formats::Attachment> list, bool reads_contents)
      : directory_(&directory), snapshot_(snapshot), list_(std::move(list)), reads_contents_(reads_contents) {}

  // Returns how many more bytes it has read, and 0 once all files have verified. The last piece of a file counts only
  // if that file has.
  Result<std::uint64_t> step();

 private:
  Result<std::uint64_t> read_piece();

  DataDirectory* directory_;
  Index snapshot_;
  std::vector<formats::Attachment> list_;
  bool reads_contents_;
  std::size_t position_ = 0;
  std::optional<FileChecksum> current_;
};

// Decides how long attachments stay, and collects reports of damaged ones. Any thread may call it.
//
// An attachment stays while a snapshot with its index exists, or somebody holds that index.
class AttachmentKeeper {
 public:
  using Hold = std::shared_ptr<const void>;

  // Take it before you look at the snapshot or make its files. It may wait for a removal. Dropping it never waits.
  [[nodiscard]] Hold hold(Index snapshot);
  // Removes what need not stay. Errors: the disk's; io is final.
  Result<void> sweep(const DataDirectory& directory);
  // Drops the hold on a snapshot that has never got its name, and removes what it has left. What fails is left to the
  // next sweep.
  void give_up(const DataDirectory& directory, Index snapshot, Hold& hold);

  void note_damage(Index snapshot, const std::string& fault);
  // The first fault of each snapshot since the last call. It never waits for the disk.
  [[nodiscard]] std::map<Index, std::string> take_damage();

 private:
  Result<void> remove_unused(const DataDirectory& directory, std::optional<Index> only);

  std::mutex holds_mutex_;
  std::map<Index, std::weak_ptr<const void>> holds_;
  std::mutex damage_mutex_;
  std::map<Index, std::string> damage_;
};

}  // namespace quorate::storage
