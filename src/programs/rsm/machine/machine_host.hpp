#pragma once

// MachineHost provides what a user's state machine needs besides the log. It creates the state machines and their
// directories, moves files between those directories and the member's disk, and runs saves and loads. The defaults
// suit a real disk. The simulator overrides them, because there the user's files are real but the member's disk is
// simulated.

#include <filesystem>
#include <memory>
#include <quorate/rsm/state_machine.hpp>
#include <utility>

#include "replicated_log/formats/entry/content_format.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::rsm {

// A new directory, which is removed with this object.
class Folder : private Immovable {
 public:
  // Throws std::filesystem::filesystem_error.
  explicit Folder(const std::filesystem::path& parent);
  ~Folder();

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// A user's state machine, and the directories that live as long as it does.
struct Instance {
  std::unique_ptr<Folder> directory;
  std::unique_ptr<Folder> attachments;  // The files of the snapshot that it has loaded.
  std::unique_ptr<StateMachine> machine;
};

class LoadJob;
class SaveJob;

// Any thread may call the functions that are not virtual.
class MachineHost : private Immovable {
 public:
  // Folders are made in `scratch`.
  MachineHost(Maker maker, std::filesystem::path scratch) : maker_(std::move(maker)), scratch_(std::move(scratch)) {}
  virtual ~MachineHost() = default;

  // Returns whether the state machine keeps its state on disk, so that its snapshots may have attachments.
  [[nodiscard]] bool has_files() const { return maker_.takes_directory; }
  // These pass on the exceptions of the file system. A factory that fails causes a std::runtime_error.
  [[nodiscard]] std::shared_ptr<Instance> make_instance() const;
  [[nodiscard]] std::unique_ptr<Folder> make_folder() const { return std::make_unique<Folder>(scratch_); }
  // Removes the folders that an earlier process has left. The caller must hold the lock on the member's directory.
  void clear_scratch() const;

  // Replaces the paths of the user's files by paths on the member's disk.
  virtual void move_to_disk(formats::AttachedFiles& /*attached*/) {}
  // Makes an attachment appear at `to`. It is called on the thread that verifies the snapshot.
  virtual quorate::Result<void> link_from_disk(const formats::AttachedFile& file, const std::filesystem::path& to);
  // Calls SaveJob::run(), by default at once.
  virtual void start(const std::shared_ptr<SaveJob>& job);
  // Calls LoadJob::run(), by default at once.
  virtual void start_load(const std::shared_ptr<LoadJob>& job);
  // Releases a state that a load has replaced, before the next load begins. That takes long if the state is large.
  virtual void discard(std::shared_ptr<Instance> former) { former.reset(); }
  // Called on the saving thread before the user's save(). The simulator throws here to make that fail.
  virtual void before_save() {}
  // Returns whether the member is being closed, so that a load is no longer wanted. Any thread may call it.
  [[nodiscard]] virtual bool is_closing() const { return false; }
  // Converts an entry's time to the time that the user sees in Command::time.
  [[nodiscard]] virtual WallTime time_of_command(WallTime time) const { return time; }

 private:
  const Maker maker_;
  const std::filesystem::path scratch_;
};

}  // namespace quorate::rsm
