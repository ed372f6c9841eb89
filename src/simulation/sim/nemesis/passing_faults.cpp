#include "simulation/sim/nemesis/passing_faults.hpp"

#include <algorithm>

#include "replicated_log/storage/disk_error.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/plan/passing_errors.hpp"

namespace quorate::sim {

namespace {

constexpr const char* unmounted_directory = "unmounted";

Disk::Passing draw_passing(const Fault& fault, Prng& prng) {
  const auto amount = static_cast<std::uint64_t>(fault.amount);
  Disk::Passing passing{.code = storage::code_of_errno(passing_errnos.at(amount % passing_errnos.size()))};
  if (fault.kind == Fault::Kind::bad_call) {
    passing.call = 1 + amount / passing_errnos.size();
  } else if (fault.kind == Fault::Kind::bad_reads) {
    for (const char* const ending :
         {".log", ".snapshot", "1.log", "2.log", "3.log", "identity", "founding", "founding-copy"}) {
      if (prng.chance(1, ending[0] == '.' ? 2 : 6)) {
        passing.endings.emplace_back(ending);
      }
    }
  }
  return passing;
}

// Returns whether the server is repairing its log. If so, its identity file records the log's former end, and hiding
// the newest segment does not destroy that information.
bool is_repairing(Server& server) {
  const auto directory = storage::DataDirectory::peek(server.format(), server.disk(), machine_paths, NodeId{});
  return directory && *directory && (*directory)->loss();
}

}  // namespace

bool PassingFaults::begin(const Fault& fault, Prng& prng) {
  const auto has_forgotten = [](const auto& server) { return server->wear().is_copy || server->wear().is_lost; };
  if (around_.judges.spares("overlapping-disk-faults", !struck_.empty() || around_.judges.expects_loss() ||
                                                           std::ranges::any_of(servers_, has_forgotten))) {
    return false;
  }
  kind_ = fault.kind;
  const Disk::Passing passing = draw_passing(fault, prng);
  const bool is_for_all = kind_ == Fault::Kind::bad_call || prng.chance(1, 3);
  const bool halts = kind_ == Fault::Kind::late_mount || (kind_ == Fault::Kind::bad_reads && prng.chance(3, 4));
  for (const auto& server : servers_) {
    if (!server->has_joined() || server->is_out() ||
        !(is_for_all || server->id() == fault.server || prng.chance(1, 2))) {
      continue;
    }
    if (halts) {
      halt_(*server);
    }
    if (kind_ == Fault::Kind::late_mount) {
      server->disk().exchange(machine_paths.log, unmounted_directory);
    }
    server->disk().set_passing(passing);
    Wear& wear = server->wear();
    wear.faults.is_damaged = wear.was_damaged = wear.is_in_doubt = true;
    struck_.push_back(server.get());
  }
  const bool is_led = std::ranges::any_of(
      servers_, [](const auto& each) { return each->is_serving() && each->core().role() == raft::Role::leader; });
  leaders_ = around_.judges.leaders() - (is_led ? 1 : 0);
  return !struck_.empty();
}

void PassingFaults::end() {
  // Skip servers whose data was replaced meanwhile, because that has already ended their fault.
  std::erase_if(struck_, [](const Server* server) { return !server->disk().passing(); });
  for (Server* const server : struck_) {
    failed_calls_ += kind_ == Fault::Kind::bad_call && server->disk().passing()->call == 0 ? 1U : 0U;
    server->disk().set_passing(std::nullopt);
    halt_(*server);
    server->try_again();
  }
  if (kind_ == Fault::Kind::late_mount) {
    mount_volumes();
  }
  struck_.clear();
}

// Mounts the log volumes again, which hides any log files that were written to the bare mount points meanwhile. If
// those files hold the last copy of an entry, the volumes stay unmounted (F-004).
void PassingFaults::mount_volumes() {
  const auto exchange = [](Server* server) { server->disk().exchange(machine_paths.log, unmounted_directory); };
  std::ranges::for_each(struck_, exchange);
  const bool was_led = around_.judges.leaders() > leaders_;
  if (was_led && !guard_.has_copies()) {
    std::ranges::for_each(struck_, exchange);
  }
  for (Server* const server : struck_) {
    server->wear().faults.has_lost_bytes |= was_led || !is_repairing(*server);
  }
  for (const auto& server : servers_) {
    server->disk().erase_all(unmounted_directory);
  }
}

}  // namespace quorate::sim
