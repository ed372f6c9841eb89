#pragma once

#include <cstddef>
#include <quorate/client.hpp>
#include <span>
#include <string>
#include <vector>

namespace quorate::cli::edits {

// The znodes that a move has read and must delete. A delete can check only the version, which shows neither a new ACL
// nor that the znode was created again, so each request follows a comparison of the stats. Znodes that others have
// deleted are passed over.
class MoveSource {
 public:
  struct Znode {
    std::string path;
    zk::Stat stat;
    bool is_open = false;  // Its ACL is known to allow everything to everybody.
  };

  // Parents come first in `znodes`.
  MoveSource(zk::Client& client, std::vector<Znode> znodes, std::size_t request_bytes_max, std::size_t chroot_bytes);

  // These two change nothing. Errors: no_auth; bad_version and not_empty for a change; and those of the client.
  [[nodiscard]] zk::Result<void> check_permissions();
  [[nodiscard]] zk::Result<void> check_unchanged();
  // Stops at the first failure. Errors: as above.
  [[nodiscard]] zk::Result<void> remove();

  [[nodiscard]] std::size_t size() const { return znodes_.size(); }
  // Those whose delete was confirmed.
  [[nodiscard]] std::size_t deleted() const { return deleted_; }
  [[nodiscard]] const std::vector<std::string>& deleted_by_others() const { return deleted_by_others_; }

 private:
  // The deletes for those that still exist.
  [[nodiscard]] zk::Result<std::vector<zk::Op>> compare(std::span<const Znode> batch, std::vector<std::string>& gone);
  [[nodiscard]] zk::Result<void> remove_batch(std::span<const Znode> batch);

  zk::Client& client_;
  std::vector<Znode> znodes_;  // Children come first.
  const std::size_t request_bytes_max_;
  const std::size_t chroot_bytes_;
  std::size_t deleted_ = 0;
  std::vector<std::string> deleted_by_others_;
};

}  // namespace quorate::cli::edits
