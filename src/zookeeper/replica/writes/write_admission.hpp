#pragma once

// WriteAdmission decides which of its clients' writes this server refuses for lack of queue space, memory or disk
// space. A write is refused before it is queued, so a refused write is never executed.
//
// The server must stay able to recover. With the tree at its memory limit, writes that do not grow it are admitted
// (S-206). With the disk nearly full, sessions can still be resumed and closed.

#include <cstddef>

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/common/replica_types.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// The size at which a tree stops growing, whatever its memory limit is. The tree can address at most 256 GiB of
// znodes, and a snapshot can hold at most 2^26 ACLs. The margin is for fragmentation, and for the writes in flight.
struct TreeCapacity {
  std::size_t bytes_max = std::size_t{192} << 30U;
  std::size_t acls_max = std::size_t{1} << 25U;
};

class WriteAdmission {
 public:
  WriteAdmission(const ReplicaConfig& config, const node::Node& node, const tree::Tree& tree, const WriteQueue& queue,
                 ReplicaStats& stats, TreeCapacity capacity = {})
      : config_(config), node_(node), tree_(tree), queue_(queue), stats_(stats), capacity_(capacity) {}

  // Whether a client's write may be queued. If the tree is near its memory limit, sets `growth` to the bytes that the
  // write may add.
  [[nodiscard]] bool admit(const Submission& write, bool takes_writes, std::size_t& growth);
  // Records a refusal that the caller decided after admit() returned true, for example because the write needs an
  // unsupported feature level.
  void refuse(Refusal refusal) {
    ++stats_.refused;
    last_refusal_ = refusal;
  }
  [[nodiscard]] Refusal last_refusal() const { return last_refusal_; }

 private:
  [[nodiscard]] bool has_memory(const Submission& write, std::size_t& growth);

  const ReplicaConfig& config_;
  const node::Node& node_;
  const tree::Tree& tree_;
  const WriteQueue& queue_;
  ReplicaStats& stats_;
  const TreeCapacity capacity_;
  Refusal last_refusal_ = Refusal::busy;
  wire::DecodeScratch decode_scratch_;  // This and `request_` are kept to reuse their memory.
  wire::Request request_;
};

}  // namespace quorate::replica
