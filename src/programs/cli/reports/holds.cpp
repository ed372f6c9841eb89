#include "programs/cli/reports/holds.hpp"

#include <fmt/format.h>
#include <string>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"

namespace quorate::cli::reports {

std::size_t print_holds(const Screen& screen, const Json& held, std::size_t rows_max) {
  if (!held.is_array() || held.empty()) {
    return 0;
  }
  std::vector<std::vector<std::string>> rows{{"cap", "delayed", "server", "session", "client"}};
  for (const Json& hold : held) {
    // Print the scope only if the target is hidden. Otherwise the target's syntax shows the scope.
    const std::string cap = member_of(hold, "target").is_null() ? text_at(hold, "scope") + " (hidden)"
                                                                : name_for_stdout(text_at(hold, "target"));
    const std::string identities = text_at(hold, "identities");
    if (rows.size() <= rows_max) {
      rows.push_back({cap, text_at(hold, "kind"), text_at(hold, "server"), text_at(hold, "session"),
                      text_at(hold, "address") + (identities.empty() ? "" : fmt::format(" ({})", identities))});
    }
  }
  const std::size_t shown = rows.size() - 1;
  print_line("");
  print_line(shown < held.size() ? fmt::format("Held by a cap in the last 10 s ({} of {}):", shown, held.size())
                                 : "Held by a cap in the last 10 s:");
  screen.print_table(std::move(rows));
  return shown + 3;
}

}  // namespace quorate::cli::reports
