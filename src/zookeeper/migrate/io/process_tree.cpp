#include "zookeeper/migrate/io/process_tree.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <initializer_list>
#include <string_view>

#include "support/base/text.hpp"
#include "zookeeper/migrate/io/process.hpp"

namespace quorate::migrate {
namespace {

const ProcessRow* row_of(const std::vector<ProcessRow>& tree, int id) {
  const auto found = std::ranges::find(tree, id, &ProcessRow::id);
  return found == tree.end() ? nullptr : &*found;
}

// Returns the process `id`, followed by its ancestors. `tree` was not read atomically and may contain a cycle, so the
// loop is bounded.
std::vector<const ProcessRow*> lineage_of(const std::vector<ProcessRow>& tree, int id) {
  std::vector<const ProcessRow*> rows;
  for (const ProcessRow* row = row_of(tree, id); row != nullptr && rows.size() < tree.size();
       row = row_of(tree, row->parent)) {
    rows.push_back(row);
  }
  return rows;
}

bool is_named(const ProcessRow& row, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, row.name) > 0;
}

// Guesses whether `parent` exits when `child` does. Linux does not show what a process waits for, so the guess uses the
// parent's name and its other children.
bool ends_with_child(const std::vector<ProcessRow>& tree, const ProcessRow& parent, const ProcessRow& child,
                     const std::vector<const ProcessRow*>& sealers_lineage) {
  if (is_named(parent, {"systemd", "supervisord", "runsv", "s6-supervise", "pause", "sleep", "tail"})) {
    return false;
  }
  bool has_others = false;
  bool is_oldest = true;
  for (const ProcessRow& row : tree) {
    // Look for other children that would keep `parent` running. The sealer and its ancestors do not count, unless they
    // are login daemons.
    const bool is_service = std::ranges::count(sealers_lineage, &row) == 0 || is_named(row, {"sshd", "login"});
    if (row.parent == parent.id && row.id != child.id && is_service) {
      has_others = true;
      is_oldest = is_oldest && row.started >= child.started;
    }
  }
  // These init programs adopt orphans, but exit with the command that they started, which is their oldest child.
  if (is_named(parent, {"tini", "tini-static", "docker-init", "podman-init", "catatonit", "dumb-init"})) {
    return is_oldest;
  }
  const bool is_entry_point =
      is_named(parent, {"sh", "bash", "dash", "ash"}) || std::string_view(parent.name).ends_with(".sh");
  return !has_others || (is_entry_point && std::ranges::count(sealers_lineage, &parent) == 0);
}

}  // namespace

std::vector<ProcessRow> read_process_tree() {
  // The index of starttime among the fields of /proc/PID/stat that follow the process name.
  constexpr std::size_t start_field = 19;
  std::vector<ProcessRow> tree;
  for (const int id : Process::all_ids()) {
    std::string line;
    std::ifstream file(fmt::format("/proc/{}/stat", id));
    std::getline(file, line, '\0');
    const std::size_t open = line.find('(');
    const std::size_t close = line.rfind(')');
    if (open == std::string::npos || close == std::string::npos) {
      continue;
    }
    const std::vector<std::string_view> fields = split_nonempty(std::string_view(line).substr(close + 1), ' ');
    if (fields.size() > start_field && fields[0] != "Z") {
      tree.push_back({.id = id,
                      .parent = parse_number<int>(fields[1]).value_or(0),
                      .name = line.substr(open + 1, close - open - 1),
                      .started = parse_number<std::uint64_t>(fields[start_field]).value_or(0)});
    }
  }
  return tree;
}

bool is_main_process(const std::vector<ProcessRow>& tree, int server, int sealer) {
  const std::vector<const ProcessRow*> lineage = lineage_of(tree, server);
  const std::vector<const ProcessRow*> sealers_lineage = lineage_of(tree, sealer);
  if (lineage.empty() || lineage.back()->id != 1) {
    return false;
  }
  for (std::size_t child = 0; child + 1 < lineage.size(); ++child) {
    if (!ends_with_child(tree, *lineage[child + 1], *lineage[child], sealers_lineage)) {
      return false;
    }
  }
  return true;
}

}  // namespace quorate::migrate
