#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/listings.hpp"

namespace quorate::sim {

// The server lines of a process whose configuration file may be edited while it runs.
class ReloadedFile final : public host::ServerLineSource {
 public:
  using Lines = std::vector<formats::ServerLine>;
  // Returns the file's lines, or nothing if the process should not reload them.
  using Read = std::function<std::optional<Lines>()>;

  ReloadedFile(NodeId self, Lines at_start, Read read, std::function<QuorumGroups()> read_groups)
      : self_(self),
        at_start_(std::move(at_start)),
        lines_(at_start_),
        read_(std::move(read)),
        read_groups_(std::move(read_groups)) {}

  [[nodiscard]] Lines lines() const override {
    if (const std::optional<Lines> file = read_()) {
      lines_ = node::reloaded_lines(lines_, *file);
    }
    return lines_;
  }
  [[nodiscard]] Lines lines_for_start() const override {
    Lines all = lines();
    const formats::ServerLine* const own = node::find_line(at_start_, self_);
    if (own != nullptr && node::find_line(all, self_) == nullptr) {
      all.insert(std::ranges::lower_bound(all, own->id, {}, &formats::ServerLine::id), *own);
    }
    return all;
  }
  [[nodiscard]] QuorumGroups groups() const override { return read_groups_(); }

 private:
  NodeId self_;
  Lines at_start_;
  mutable Lines lines_;
  Read read_;
  std::function<QuorumGroups()> read_groups_;
};

}  // namespace quorate::sim
