#include "zookeeper/replica/writes/migration_proposer.hpp"

#include <string>

namespace quorate::replica {

bool MigrationProposer::prepare() {
  return node_.levels().admit(wire::level_needed_by(wire::CommandKind::migration));
}

void MigrationProposer::propose(wire::MigrationStep step) {
  step.term = node_.term();
  std::string request;
  wire::encode_migration_step(request, step);
  queue_.decide(wire::CommandKind::migration, request);
}

bool MigrationProposer::has_room() const {
  constexpr std::size_t unapplied_max = 16;
  return node_.writes().unapplied() < unapplied_max && node_.disk().disk_space() == node::DiskSpace::enough;
}

}  // namespace quorate::replica
