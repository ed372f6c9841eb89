#include "programs/server/peers/peer_options.hpp"

#include "programs/server/peers/peer_security.hpp"
#include "programs/server/process/logging.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "zookeeper/migrate/record.hpp"

namespace quorate::server {

namespace {

// docs/internals/import.md has the rules.
host::ImportDecision read_import_decision(const storage::DataDirectory& directory) {
  const auto record = migrate::read_record(directory.disk(), directory.paths().data).value_or(std::nullopt);
  const std::optional<migrate::Copy> origin = record ? record->origin() : std::nullopt;
  const auto answer = [origin](const paxos::FoundingMessage& message, bool has_cluster) -> std::optional<Blob> {
    const auto* note = std::get_if<paxos::ImportNote>(&message.content);
    const auto* ask = std::get_if<paxos::Ask>(&message.content);
    const std::optional<migrate::Note> said = note != nullptr ? migrate::decode_note(note->bytes.view()) : std::nullopt;
    const bool is_offer = said && said->kind == migrate::Note::Kind::offer;
    // Also tell an empty server about the import, so that it does not obey --found while the server with the chosen
    // copy is down.
    const bool may_found = ask != nullptr && !ask->cluster && !has_cluster;
    if (origin && (is_offer || may_found)) {
      return migrate::encode_note({.kind = migrate::Note::Kind::decision, .copy = *origin});
    }
    if (is_offer && has_cluster) {
      return migrate::encode_note({.kind = migrate::Note::Kind::member});
    }
    return std::nullopt;
  };
  return {.has_imported = origin.has_value(), .answer = answer};
}

}  // namespace

host::PeerOptions peer_options(const Config& config) {
  return {.node = config.node,
          .cluster = config.cluster,
          .security = config.peer_security,
          .reconfig_enabled = config.reconfig_enabled,
          .random = host::true_random,
          .read_import = read_import_decision,
          .logger = {log_at}};
}

}  // namespace quorate::server
