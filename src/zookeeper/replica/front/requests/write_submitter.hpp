#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/replica/front/connections/flow_control.hpp"
#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/replica/front/requests/carried_reads.hpp"
#include "zookeeper/replica/front/requests/request_decoder.hpp"

namespace quorate::replica {

// Turns a client's write into a Submission, and decides whether the reads before it are attached to it.
//
// Each submitted write and attached read has one element in the connection's unanswered queue, in request order.
class WriteSubmitter {
 public:
  WriteSubmitter(const FrontConfig& config, const FrontClock& clock, const KeeperTree& view, FlowControl& flow,
                 RequestDecoder& decoder, std::vector<Submission>& submissions)
      : config_(config),
        clock_(clock),
        view_(view),
        flow_(flow),
        decoder_(decoder),
        submissions_(submissions),
        carried_(view.stored()) {}

  // A write in a connection's input, and the reads that precede it.
  struct Carrier {
    CarriedReads::Run reads;
    const wire::OpcodeInfo* info = nullptr;
    ByteView frame;
  };
  // Finds the write to which the reads at the start of the input can be attached. Returns nothing if no suitable write
  // has arrived.
  [[nodiscard]] std::optional<Carrier> find_carrier(const Connection& connection);
  // Submits the write in `frame`, together with the preceding reads in `before`. Sets the connection's `reads_attached`
  // to the number of those reads. Returns false, and changes nothing, if the write must be answered with an error
  // instead.
  [[nodiscard]] bool submit(Connection& connection, std::int32_t xid, const wire::OpcodeInfo& info, ByteView frame,
                            const CarriedReads::Run& before = {});
  // Whether `frame` holds a valid write that creates an ephemeral znode.
  [[nodiscard]] bool creates_ephemeral(const Connection& connection, const wire::OpcodeInfo& info, ByteView frame);
  // Call when the replica has refused a write. More refusals are likely, and attached reads could fail with them, so no
  // reads are attached to writes for the next second.
  void on_refused() { last_refusal_ = clock_.now(); }
  // Frees the buffers that the submissions pointed into.
  void on_submissions_cleared() { rewritten_bodies_.clear(); }

 private:
  [[nodiscard]] ByteView with_final_acls(const Connection& connection, ByteView body);
  [[nodiscard]] bool may_attach_reads(const Connection& connection) const;
  void push_reads(Connection& connection, const CarriedReads::Run& reads);

  const FrontConfig& config_;
  const FrontClock& clock_;
  const KeeperTree& view_;
  FlowControl& flow_;
  RequestDecoder& decoder_;
  std::vector<Submission>& submissions_;
  CarriedReads carried_;
  std::deque<std::string> rewritten_bodies_;
  std::optional<MonoTime> last_refusal_;
};

}  // namespace quorate::replica
