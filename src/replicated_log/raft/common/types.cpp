#include "replicated_log/raft/common/types.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void Output::clear() {
  hard_state.reset();
  append = {};
  token.reset();
  send.clear();
  send_after_sync.clear();
  apply.clear();
  reads.clear();
  refused_reads.clear();
  log_reads.clear();
  snapshot_reads.clear();
  snapshot_writes.clear();
  snapshot_install.reset();
  role.reset();
  change.reset();
}

bool Output::empty() const {
  return !hard_state && append.empty() && !token && send.empty() && send_after_sync.empty() && apply.empty() &&
         reads.empty() && refused_reads.empty() && log_reads.empty() && snapshot_reads.empty() &&
         snapshot_writes.empty() && !snapshot_install && !role && !change;
}

std::size_t count_for_message(const Entries& entries, const Limits& limits) {
  ensure(!entries.empty(), "there is an entry to send");
  std::size_t count = 1;
  std::size_t bytes = sizeof(Entry) + entries.front().command.size();
  while (count < std::min(entries.size(), limits.message_entries_max)) {
    bytes += sizeof(Entry) + entries[count].command.size();
    if (bytes > limits.message_bytes_max) {
      break;
    }
    ++count;
  }
  return count;
}

Term term_of(const Message& message) {
  return std::visit(
      [](const auto& content) {
        if constexpr (requires { content.part; }) {
          return content.part.term;
        } else {
          return content.term;
        }
      },
      message);
}

std::optional<ReadRequest> read_request_in(const Message& message) {
  if (const auto* query = std::get_if<TermQuery>(&message)) {
    return ReadRequest{.term = query->term, .attempt = query->attempt};
  }
  const auto* request = std::get_if<ReadRequest>(&message);
  return request != nullptr ? std::optional(*request) : std::nullopt;
}

bool is_for_repair(const Message& message) {
  return std::holds_alternative<LogReport>(message) || std::holds_alternative<RepairRequest>(message) ||
         std::holds_alternative<RepairEntries>(message) || std::holds_alternative<RepairChunk>(message);
}

}  // namespace quorate::raft
