#include "replicated_log/formats/entry/content_format.hpp"

#include "replicated_log/formats/entry/configuration.hpp"

namespace quorate::formats {

Result<EntryFacts> check_entry(const ContentFormat& format, const raft::Entry& entry) {
  const ByteView bytes = entry.command.view();
  EntryFacts facts;
  Result<void> checked;
  if (entry.kind == raft::EntryKind::command) {
    checked = format.check_command(bytes, facts);
  } else if (entry.kind == raft::EntryKind::noop) {
    checked = format.check_term_start(bytes, facts);
  } else if (const Result<raft::Configuration> configuration = decode_configuration(bytes); !configuration) {
    return std::unexpected(configuration.error());
  }
  return checked ? Result<EntryFacts>(facts) : std::unexpected(checked.error());
}

}  // namespace quorate::formats
