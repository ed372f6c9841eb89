#pragma once

// Attachments are files of the application that belong to a snapshot. Each snapshot has its own hard links to
// them in the snapshot directory, so several snapshots and the application can share one file.

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/attachment_list.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

class DataDirectory;

[[nodiscard]] std::string attachment_path(const DataDirectory& directory, const formats::AttachmentId& id);
// Lists the attachments of all snapshots, without temporary files. It does not touch the disk if the application's
// format has no attachments.
Result<std::vector<formats::AttachmentId>> list_attachments(const DataDirectory& directory);

// Computes the checksum of a file, one piece at a time.
class FileChecksum {
 public:
  // With `is_uncached`, reads bypass the page cache.
  static Result<FileChecksum> open(Disk& disk, const std::string& path, bool is_uncached = false);

  // Reads the next piece, and returns the number of bytes read.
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

// Checks a snapshot's attachments against the sizes and checksums that the snapshot lists, and reports damage to the
// AttachmentKeeper.
class AttachmentCheck {
 public:
  // Without `reads_contents` it compares only the sizes.
  AttachmentCheck(DataDirectory& directory, Index snapshot, std::vector<formats::Attachment> list, bool reads_contents)
      : directory_(&directory), snapshot_(snapshot), list_(std::move(list)), reads_contents_(reads_contents) {}

  // Reads the next piece and returns its size, or 0 once all files are verified. If a file fails its checksum, the call
  // that reads its last piece returns the error.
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

// Removes attachments that are no longer needed, and collects reports of damaged ones. Any thread may call it.
//
// An attachment is kept as long as its snapshot exists, or there is a Hold on that snapshot's index.
class AttachmentKeeper {
 public:
  using Hold = std::shared_ptr<const void>;

  // Protects a snapshot's attachments from removal. Call it before you read or write the snapshot. It may wait for a
  // removal that is in progress, but dropping the Hold never waits.
  [[nodiscard]] Hold hold(Index snapshot);
  // Removes the attachments that are no longer needed. It returns disk errors, of which ErrorCode::io is fatal.
  Result<void> sweep(const DataDirectory& directory);
  // Drops the hold on an unfinished snapshot, and removes its attachments. If that fails, the next sweep() removes
  // them.
  void give_up(const DataDirectory& directory, Index snapshot, Hold& hold);

  void note_damage(Index snapshot, const std::string& fault);
  // Returns the first fault that was reported for each snapshot since the last call. It never waits for the disk.
  [[nodiscard]] std::map<Index, std::string> take_damage();

 private:
  Result<void> remove_unused(const DataDirectory& directory, std::optional<Index> only);

  std::mutex holds_mutex_;
  std::map<Index, std::weak_ptr<const void>> holds_;
  std::mutex damage_mutex_;
  std::map<Index, std::string> damage_;
};

}  // namespace quorate::storage
