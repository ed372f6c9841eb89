#pragma once

// Reads from the reports what the servers' logs say about why they wait. A cause with a remedy that changes no
// data becomes the doctor's step. Anything else is quoted, so that no step sends the operator to a log for it.

#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"

namespace quorate::recovery {

struct KnownCause {
  enum class Kind : std::uint8_t { incompatible, twin, removed, swapped, unlisted_holder };

  Kind kind{};
  std::vector<NodeId> servers{};  // Where the remedy is applied.
  std::string problem{};          // This and the next are whole sentences.
  std::string remedy{};
};

// `reports` are those of the servers that are not gone. `kept` is the server that the operator has named with --keep,
// or NodeId{}.
[[nodiscard]] std::optional<KnownCause> find_known_cause(const formats::ServerReports& reports,
                                                         const std::vector<NodeId>& gone, NodeId kept);

// Whether a running server gets answers from this one, which is therefore not gone.
[[nodiscard]] bool is_known_to_run(const formats::ServerReports& reports, NodeId server);

// Returns what these servers log about their waits and connections, and what others log about reaching them. Each quote
// begins with a line break. The text is empty if there is none.
[[nodiscard]] std::string quote_logs(const formats::ServerReports& reports, const std::vector<NodeId>& servers);

// Returns a sentence about a machine that uses a listed server's id and has no row, or an empty text.
[[nodiscard]] std::string describe_stray(const formats::ServerReports& reports);

}  // namespace quorate::recovery
