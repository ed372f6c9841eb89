#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/reads/tree_walk.hpp"

namespace quorate::http_api {

inline constexpr std::size_t listed_bytes_max = 1U
                                                << 20;  // The total size of the names, paths and values in one answer.

// Finds znodes whose name contains a text, ignoring ASCII case, or whose data contains exactly that text.
class TreeSearch final : public TreeWalk {
 public:
  static constexpr std::size_t visits_max = 2'000'000;
  static constexpr std::size_t data_bytes_max = 256U << 20;

  struct Match {
    std::string path;
    bool is_in_data = false;
  };

  TreeSearch(std::string path, Caller caller, std::string text, bool searches_data, std::size_t limit);

  [[nodiscard]] const std::vector<Match>& matches() const { return matches_; }
  [[nodiscard]] std::size_t visits() const { return visits_; }

 private:
  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child, SliceTimer& timer) override;
  void forget() override;

  const std::string text_;
  const std::string lower_text_;
  const bool searches_data_;
  const std::size_t limit_;
  std::vector<Match> matches_;
  std::size_t match_bytes_ = 0;
  std::size_t visits_ = 0;  // This and data_bytes_ are not reset when the walk restarts.
  std::size_t data_bytes_ = 0;
};

}  // namespace quorate::http_api
