#pragma once

// What a client loop hands to the replica's loop (design chapter 9): copies, so that its front can go on at once.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replica/front/front.hpp"
#include "tree/acl/acl.hpp"

namespace quorate::server {

struct Handover {
  Handover() = default;
  Handover(const Handover&) = delete;  // The writes' views lead into it.
  Handover& operator=(const Handover&) = delete;

  std::vector<replica::Submission> writes;  // In order.
  std::vector<replica::Front::Touch> touches;
  std::optional<replica::ReadBarrier> barrier;
  std::vector<replica::Front::AdminRequest> admin_requests;
  std::vector<replica::HistoryRequest> history_requests;

  std::optional<NodeId> wanted_leader;
  bool has_room = false;  // For mail, after there was too much of it.

  [[nodiscard]] bool empty() const {
    return writes.empty() && touches.empty() && !barrier && admin_requests.empty() && history_requests.empty() &&
           !wanted_leader && !has_room;
  }
  // What `front` has for the replica; what is not wanted now it keeps.
  struct Wanted {
    bool barrier = true;
    bool touches = true;
  };
  void take_from(replica::Front& front, const Wanted& wanted);

 private:
  void own_views();

  std::string bytes_;
  std::vector<tree::Identity> identities_;
};

}  // namespace quorate::server
