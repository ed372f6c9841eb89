#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "history/net_changes.hpp"
#include "server/admin/console/api_call.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

// The half of a move that deletes its source. A delete can check only the version, which shows neither a new ACL nor
// that the znode was created again, so each request follows a comparison with the tree. It blocks, as LocalSession
// does. A result of false means that the call has been refused, with the state of the move and the next step.
class MoveRemover {
 public:
  // `source` is the subtree as it was read, and must outlive this.
  MoveRemover(LocalSession& session, ApiCall call, const history::Subtree& source, std::string to,
              std::size_t frame_bytes_max);

  // Before the first write: whether the root may be deleted, and no znode has changed.
  [[nodiscard]] bool may_begin();
  // After the copy.
  [[nodiscard]] bool remove();

  // What to add to the message of a failure during the copy.
  [[nodiscard]] std::string incomplete_copy() const;
  [[nodiscard]] std::size_t requests() const { return batches_.size(); }
  // The znodes that others deleted after they were read. Their copies stay.
  [[nodiscard]] std::size_t deleted_by_others() const { return deleted_by_others_; }

 private:
  using Batch = std::vector<const history::Subtree::value_type*>;

  // Drops the znodes that are gone. `state` is added to the message of a refusal.
  [[nodiscard]] bool is_unchanged(Batch& batch, std::string_view state);
  [[nodiscard]] bool remove_batch(Batch batch);
  [[nodiscard]] std::string complete_copy(bool is_unconfirmed) const;

  LocalSession& session_;
  const ApiCall call_;
  const std::string from_;
  const std::string to_;
  std::vector<Batch> batches_;  // Children come first.
  std::size_t deleted_ = 0;
  std::size_t deleted_by_others_ = 0;
};

}  // namespace quorate::server
