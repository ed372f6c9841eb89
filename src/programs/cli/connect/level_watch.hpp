#pragma once

#include <cstdint>
#include <optional>
#include <quorate/client.hpp>
#include <string_view>
#include <vector>

#include "replicated_log/formats/level_limit.hpp"

namespace quorate::cli {

// LevelWatch lets a command say that it has raised the cluster's feature level. Construct it before the write.
class LevelWatch {
 public:
  explicit LevelWatch(const zk::Client& session) : session_(session), before_(read_level()) {}

  // Writes a line to standard error if the level has risen since the construction.
  void report_raise(std::string_view command) const;

 private:
  // Returns nothing if the server does not tell its level in time.
  [[nodiscard]] std::optional<std::uint32_t> read_level() const;

  const zk::Client& session_;
  std::optional<std::uint32_t> before_;
};

// Asks the session's server which members keep the feature level from rising. The list is empty if no answer comes in
// time.
[[nodiscard]] std::vector<formats::LevelLimit> read_level_limits(const zk::Client& session);

}  // namespace quorate::cli
