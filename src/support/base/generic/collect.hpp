#pragma once

// Short forms of frequent operations on ranges. `project` may be a pointer to a member. It is called once for each
// element, in order.

#include <algorithm>
#include <functional>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/text.hpp"

namespace quorate {

[[nodiscard]] auto vector_of(std::ranges::sized_range auto&& range, auto project) {
  std::vector<std::remove_cvref_t<decltype(std::invoke(project, *std::ranges::begin(range)))>> all;
  all.reserve(std::ranges::size(range));
  for (auto&& each : range) {
    all.push_back(std::invoke(project, each));
  }
  return all;
}

template <class Sum>
[[nodiscard]] Sum total_of(auto&& range, auto project) {
  Sum sum = 0;
  for (auto&& each : range) {
    sum += std::invoke(project, each);
  }
  return sum;
}

// Joins the texts as append_item() does.
[[nodiscard]] std::string list_of(auto&& range, auto project, std::string_view separator = ", ") {
  std::string list;
  for (auto&& each : range) {
    append_item(list, std::invoke(project, each), separator);
  }
  return list;
}

// "1, 2, 3".
[[nodiscard]] std::string list_ids(const auto& servers, std::string_view separator = ", ") {
  return list_of(servers, [](NodeId id) { return std::to_string(raw(id)); }, separator);
}

}  // namespace quorate
