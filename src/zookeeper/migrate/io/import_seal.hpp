#pragma once

// The seal of an import marks ZooKeeper's files as out of date (zookeeper-files.md 2.1). It is a transaction log that
// ZooKeeper must replay last and cannot parse. So it also stops a standalone server, which ignores acceptedEpoch. None
// of ZooKeeper's own files is changed.

#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::migrate {

class ImportSeal {
 public:
  // Takes dataDir and dataLogDir, which may be equal. A directory that has no version-2 is left out.
  ImportSeal(const std::string& data_directory, const std::string& log_directory);

  [[nodiscard]] static bool is_seal_name(std::string_view name);
  // Whether either directory has a file of the seal.
  [[nodiscard]] bool is_present() const;
  // Whether both directories have the whole seal.
  [[nodiscard]] bool is_complete() const;
  // Predicts whether this user can add the seal. Errors: io.
  [[nodiscard]] Result<void> check_writable() const;
  // Both are durable when they return. After a failure, add() still tries the other directory. Errors: io.
  [[nodiscard]] Result<void> add() const;
  [[nodiscard]] Result<void> remove() const;

 private:
  std::vector<std::string> directories_;  // The version-2 directories that exist.
};

}  // namespace quorate::migrate
