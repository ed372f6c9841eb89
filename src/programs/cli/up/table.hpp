#pragma once

// The status table of `quorate up`, with one row for each server.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::up {

// The values taken from a server's answer to `mntr`.
struct Figures {
  std::string role;  // zk_server_state: leader, follower, observer, standalone.
  std::uint64_t term = 0;
  std::int64_t zxid = 0;
  std::uint64_t clients = 0;  // The number of client connections, not counting the one that sent `mntr`.
  std::uint64_t memory_bytes = 0;

  friend bool operator==(const Figures&, const Figures&) = default;
};

// Returns nothing unless the answer comes from a server that is serving requests.
std::optional<Figures> parse_figures(std::string_view mntr);

struct Row {
  int number = 0;
  std::string state;
  std::optional<Figures> figures;  // Set only if the server is serving requests.
  std::string address;             // Where clients connect.
};

// A heading and a line for each row, each with its newline.
std::string describe(const std::vector<Row>& rows);

}  // namespace quorate::cli::up
