#pragma once

#include <cstddef>
#include <span>

#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Writes the reply to a multiRead, or to a single read of any kind that a multiRead may hold, and sets the watches.
// Create one object per request, while holding the tree's lock.
class ReadBatch {
 public:
  using Form = wire::KeeperReadReply::Form;

  ReadBatch(const KeeperTree& view, const ReadingClient& client) : view_(view), client_(client) {}

  // Returns whether a multiRead is answered in ZooKeeper's or in ClickHouse Keeper's format (KE-402).
  [[nodiscard]] static Form form_of(std::span<const wire::ReadOperation> operations, bool is_keeper_client);
  // Appends the reply. `cost` is the result of cost_of_reads(), and is used to reserve the buffer.
  void answer(const wire::ReplyHeader& header, std::span<const wire::ReadOperation> operations, Form form,
              std::size_t cost);

 private:
  // These write the body of one result. After an error, the caller discards what they wrote.
  tree::Status read(wire::KeeperReadReply& reply, const wire::ReadOperation& operation);
  tree::Status list(wire::KeeperReadReply& reply, const wire::ReadOperation& operation, const tree::Stat& stat) const;
  void list_recursively(wire::KeeperReadReply& reply, const wire::ReadOperation& operation) const;

  // Sets the watch if the operation asks for one. Returns an error if the limit on watches is reached.
  tree::Status watch(const wire::ReadOperation& operation, tree::WatchKind kind);

  const KeeperTree& view_;
  ReadingClient client_;
};

}  // namespace quorate::replica
