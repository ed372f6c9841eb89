#pragma once

// What `quorate load` has to do for each znode of a dump.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <quorate/client.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/connect/progress.hpp"
#include "cli/znodes/pipeline.hpp"
#include "dump/dump_format.hpp"

namespace quorate::cli::znodes {

struct LoadStep {
  dump::DumpedZnode znode{};  // With the path that it is loaded to.
  bool exists = false;
  bool sets_data = false;       // Of a znode that exists.
  bool sets_acl = false;        // Of a znode that exists.
  bool gets_children = false;   // The load creates znodes directly below it.
  std::int32_t counter = 0;     // What its counter will be once its children are created.
  bool raises_counter = false;  // That is less than the dump's, and the cluster can raise it.
  // Its ACL would keep the load from writing its data, its children or its counter, so it has one more entry until the
  // load ends.
  bool needs_grant = false;
};

// Parents come first.
using LoadPlan = std::vector<LoadStep>;

// Requests of the largest size must fit into zk::Options::max_pending_bytes.
inline constexpr std::size_t data_pipeline_depth = 48;

// The steps that are `wanted`, in order.
[[nodiscard]] inline std::vector<LoadStep*> steps_where(LoadPlan& plan,
                                                        const std::function<bool(const LoadStep&)>& wanted) {
  std::vector<LoadStep*> chosen;
  for (LoadStep& step : plan) {
    if (wanted(step)) {
      chosen.push_back(&step);
    }
  }
  return chosen;
}

// Makes the call for each step, in order, and passes its result to `take`. See pipeline(). `activity` is for the
// progress line.
template <class T, class Call, class Take>
[[nodiscard]] zk::Result<void> for_steps(std::string_view activity, const std::vector<LoadStep*>& steps,
                                         const Call& call, const Take& take) {
  progress_step(activity, "znodes", steps.size());
  return pipeline<T>(
      steps.size(), data_pipeline_depth,
      [&](std::size_t at, zk::Callback<T> done) { return call(*steps[at], std::move(done)); },
      [&](std::size_t at, const zk::Result<T>& result) {
        progress_add();
        return take(*steps[at], result);
      });
}

}  // namespace quorate::cli::znodes
