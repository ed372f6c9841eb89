#pragma once

// The tree walks behind the console's Data page: listing a page of children, and searching.

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/reads/tree_walk.hpp"

namespace quorate::http_api {

inline constexpr std::size_t listed_bytes_max = 1U << 20;  // The total size of the names or paths in one answer.

// The first children in byte order whose names follow `after`. The tree keeps no such order, so each page reads all
// names and keeps the smallest; in return a page needs no state on the server, and no change can invalidate `after`.
class ChildPage final : public TreeWalk {
 public:
  ChildPage(std::string path, Caller caller, std::string after, std::size_t limit);

  [[nodiscard]] const std::set<std::string, std::less<>>& names() const { return names_; }
  [[nodiscard]] bool has_more() const { return first_left_out_.has_value(); }

 private:
  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child, SliceTimer& timer) override;
  void forget() override;

  const std::string lower_bound_;
  const std::size_t limit_;
  std::set<std::string, std::less<>> names_;
  std::size_t bytes_ = 0;
  std::optional<std::string> first_left_out_;
};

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
