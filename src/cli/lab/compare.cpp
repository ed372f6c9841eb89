#include "cli/lab/compare.hpp"

#include <cstdio>
#include <fmt/format.h>

#include "cli/lab/output_file.hpp"
#include "lab/compare/report.hpp"

namespace quorate::cli {

Result<bool> compare_lab_protocols(const LabCompareOptions& options) {
  const Result<lab::compare::Comparison> comparison = lab::compare::measure(options.seeds);
  if (!comparison) {
    fmt::print(stderr, "quorate lab: {}\n", comparison.error().message);
    return false;
  }
  if (options.svg) {
    LabOutputFile file(*options.svg);
    file.write(as_svg(*comparison));
    if (const Result<void> closed = file.close(); !closed) {
      return std::unexpected(closed.error());
    }
  }
  std::fputs((options.is_json ? as_json(*comparison) : as_text(*comparison)).c_str(), stdout);
  return true;
}

}  // namespace quorate::cli
