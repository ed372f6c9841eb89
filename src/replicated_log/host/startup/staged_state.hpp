#pragma once

// StagedState replaces the data of a directory with the first state of a new cluster. Every way past a loss ends here
// . The state is first written into a folder of dataDir. Only when that is complete is the old data set aside,
// and the new one moved in. After a crash, the same command or the next start goes on from there.

#include <string>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/node/rescue.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

// All methods return disk errors.
class StagedState {
 public:
  // Which data the new state replaces.
  enum class Replaces : std::uint8_t { its_source, anything };

  StagedState(const formats::ContentFormat& format, storage::Disk& disk, const std::string& data_path,
              const char* folder)
      : format_(format), disk_(disk), parent_(data_path), path_(data_path + "/" + folder) {}

  // Creates the folder, or empties it.
  Result<void> begin();
  // Writes the state of `node`, which is that of `backup` up to `origin`. Call begin() first.
  Result<void> write(node::Node& node, const formats::SnapshotHeader& header, const paxos::Backup& backup,
                     const formats::DataEnd& origin);
  [[nodiscard]] Result<bool> is_complete() const { return disk_.exists(path_ + "/founding"); }
  // Installs the complete state in `directory`, which must be claimed, and removes the folder.
  Result<void> install(storage::DataDirectory& directory, Replaces replaces);
  // Removes the folder, if it exists.
  Result<void> discard();

 private:
  Result<void> clear();
  Result<void> move_in(const storage::DataDirectory& directory, const storage::DataDirectory& staged,
                       const paxos::FoundingState& state);

  const formats::ContentFormat& format_;
  storage::Disk& disk_;
  const std::string parent_;
  const std::string path_;
};

}  // namespace quorate::host
