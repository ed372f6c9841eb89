#pragma once

// Starts a member: it opens the peer port, checks that the directory belongs to this application, and recovers the
// data.

#include <memory>
#include <vector>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/member/settings.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "support/net/listener.hpp"

namespace quorate::rsm {

struct OpenedMember {
  std::vector<net::Listener> listeners;
  host::OpenedData data;
  std::unique_ptr<StoredState> state;
};

// Opens the member's port and data. It waits for the other members if the directory belongs to no group yet, or has to
// be replaced. `hooks` report such a wait to the caller, and can cancel it, which gives the error `refused`.
// WaitHooks::on_waiting is not called during a wait that may still end with the error `damaged`.
[[nodiscard]] Result<OpenedMember> open_member(const Settings& settings, MachineHost& host, storage::Disk& disk,
                                               const host::WaitHooks& hooks);

}  // namespace quorate::rsm
