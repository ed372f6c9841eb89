// quorate load. It checks the whole input, and compares it with what exists, before its first write.

#include <algorithm>
#include <fmt/format.h>
#include <new>
#include <optional>
#include <string_view>
#include <unistd.h>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/json_writer.hpp"
#include "base/text.hpp"
#include "cli/connect/progress.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/connect/text.hpp"
#include "cli/input/input_file.hpp"
#include "cli/past/history_reader.hpp"
#include "cli/znodes/commands.hpp"
#include "cli/znodes/load_access.hpp"
#include "cli/znodes/load_plan.hpp"
#include "cli/znodes/load_writer.hpp"
#include "cli/znodes/pipeline.hpp"
#include "cli/znodes/transfer.hpp"
#include "dump/dump_format.hpp"
#include "dump/notation.hpp"
#include "history/net_changes.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::znodes {

namespace {

constexpr std::size_t dump_bytes_max = 1U << 30;

std::unexpected<zk::Error> does_not_fit_into_memory() {
  return zk::error(zk::Code::bad_arguments, "the dump does not fit into memory; dump and load smaller subtrees");
}

// The length of a create request: its header, lengths and mode, and its strings.
std::size_t create_request_bytes(const dump::DumpedZnode& znode, const std::string& chroot) {
  std::size_t bytes = (znode.ttl_ms > 0 ? 32 : 24) + chroot.size() + znode.path.size() + znode.data.size();
  for (const zk::AclEntry& entry : znode.acl.empty() ? zk::Acl{zk::AclEntry{}} : znode.acl) {
    bytes += 12 + entry.scheme.size() + entry.id.size();
  }
  return bytes;
}

zk::Result<LoadPlan> plan_load(std::vector<dump::DumpedZnode> dumped, const Arguments& arguments) {
  const std::size_t request_bytes_max = arguments.target.client_options().max_request_bytes;
  const std::string chroot = arguments.target.chroot();
  LoadPlan steps;
  steps.reserve(dumped.size());
  for (dump::DumpedZnode& znode : dumped) {
    if (arguments.no_acl) {
      znode.acl.clear();
    }
    znode.counter = arguments.no_counters ? 0 : znode.counter;
    znode.path = znode.path == "/" ? arguments.path : child_path(arguments.path, znode.path.substr(1));
    for (const zk::AclEntry& entry : znode.acl) {
      if (const zk::Result<void> valid = dump::check_digest_id(entry); !valid && !arguments.raw_acl) {
        return zk::error(zk::Code::bad_arguments, fmt::format("{}: {}. To copy it as it is, use --raw-acl",
                                                              excerpt(znode.path), valid.error().message));
      }
    }
    if (create_request_bytes(znode, chroot) > request_bytes_max) {
      return zk::error(zk::Code::bad_arguments, fmt::format("{} does not fit into a request of {} bytes",
                                                            excerpt(znode.path), request_bytes_max));
    }
    steps.push_back({.znode = std::move(znode)});
  }
  return steps;
}

void mark_parents_of_missing(LoadPlan& steps) {
  std::unordered_map<std::string_view, std::int32_t> parents;
  for (const LoadStep& step : steps) {
    if (!step.exists && step.znode.path != "/") {
      ++parents[tree::parent_of(step.znode.path)];
    }
  }
  for (LoadStep& step : steps) {
    const auto found = parents.find(step.znode.path);
    step.gets_children = found != parents.end();
    step.counter = static_cast<std::int32_t>(
        std::min<std::int64_t>(std::int64_t{step.counter} + (step.gets_children ? found->second : 0), INT32_MAX));
  }
}

bool has_low_counter(const LoadStep& step) {
  return step.counter < step.znode.counter;
}

zk::Result<void> mark_counters_to_raise(zk::Client& client, LoadPlan& steps) {
  const std::vector<LoadStep*> low = steps_where(steps, has_low_counter);
  const zk::Result<bool> can_raise = low.empty() ? zk::Result<bool>(false) : past::can_raise_counters(client);
  for (LoadStep* step : low) {
    step->raises_counter = can_raise.value_or(false);
  }
  return outcome_of(can_raise);
}

void warn_of_low_counters(std::string_view command, LoadPlan& steps) {
  const std::vector<LoadStep*> low =
      steps_where(steps, [](const LoadStep& step) { return has_low_counter(step) && !step.raises_counter; });
  if (!low.empty()) {
    report(command,
           fmt::format("warning: sequence counters that could not be restored: {}. The next sequential child of {} "
                       "gets the number {} instead of {}, which was used before. Raising a counter needs the admin "
                       "permission, and a cluster whose members all run a Quorate release with history",
                       low.size(), excerpt(low.front()->znode.path), low.front()->counter, low.front()->znode.counter));
  }
}

// Finds out which znodes exist, and refuses to change them without --overwrite. An empty root that is open to everybody
// is only a place to load into, and may be changed.
zk::Result<void> compare_with_existing(zk::Client& client, LoadPlan& steps, bool overwrite) {
  bool root_is_blank = false;
  zk::Result<void> read = for_steps<zk::Data>(
      "comparing", steps_where(steps, [](const LoadStep&) { return true; }),
      [&](const LoadStep& step, auto done) { return client.get_async(step.znode.path, std::move(done)); },
      [&](LoadStep& step, const zk::Result<zk::Data>& data) {
        step.exists = data.has_value();
        step.counter = data ? history::counter_of(data->stat) : 0;
        step.sets_data = data && data->bytes != step.znode.data;
        root_is_blank = root_is_blank || (&step == steps.data() && data && data->bytes.empty());
        return !data && data.error().code == zk::Code::no_node ? zk::Result<void>() : outcome_of(data);
      });
  if (!read) {
    return read;
  }
  read = for_steps<zk::NodeAcl>(
      "comparing ACLs", steps_where(steps, [](const LoadStep& step) { return step.exists && !step.znode.acl.empty(); }),
      [&](const LoadStep& step, auto done) { return client.get_acl_async(step.znode.path, std::move(done)); },
      [&](LoadStep& step, const zk::Result<zk::NodeAcl>& node) {
        step.sets_acl = node && node->acl != step.znode.acl;
        if (&step == steps.data() && step.sets_acl && node->acl != zk::Acl{zk::AclEntry{}}) {
          root_is_blank = false;
        }
        return outcome_of(node);
      });
  const auto conflict = std::ranges::find_if(steps, [&](const LoadStep& step) {
    return step.exists && (step.sets_data || step.sets_acl) && !(&step == steps.data() && root_is_blank);
  });
  if (read && !overwrite && conflict != steps.end()) {
    return zk::error(zk::Code::node_exists,
                     fmt::format("{} exists with {}, so nothing was written; use --overwrite to replace it",
                                 conflict->znode.path, conflict->sets_data ? "other data" : "another ACL"));
  }
  return read;
}

zk::Result<void> write_steps(zk::Client& client, std::string_view command, const zk::Options& options,
                             LoadPlan& steps) {
  mark_parents_of_missing(steps);
  if (zk::Result<void> marked = mark_counters_to_raise(client, steps); !marked) {
    return marked;
  }
  const zk::Result<zk::AclEntry> grant = arrange_access(client, options, steps);
  if (!grant) {
    return outcome_of(grant);
  }
  zk::Result<void> written = LoadWriter(client, steps, *grant).run();
  if (written) {
    warn_of_low_counters(command, steps);
  } else if (command != "mv") {  // That has a next step of its own.
    report(
        command,
        fmt::format("the subtree may be partly loaded; remove the cause below and {} again with --overwrite", command));
  }
  return written;
}

zk::Result<std::vector<dump::DumpedZnode>> read_dump(const Arguments& arguments) {
  Result<InputFile> input = InputFile::open(arguments.file, InputFile::Content::text, dump_bytes_max);
  if (!input) {
    return input_error(input.error());
  }
  progress_step("reading the dump", "bytes");
  try {
    return dump::parse_dump([&input] {
      Result<std::string> piece = input->read();
      progress_add(piece ? piece->size() : 0);
      return piece;
    });
  } catch (const std::bad_alloc&) {
    return does_not_fit_into_memory();
  }
}

}  // namespace

zk::Result<LoadCounts> write_records(zk::Client& client, std::string_view command, const Arguments& arguments,
                                     std::vector<dump::DumpedZnode> records) {
  LoadCounts counts;
  zk::Result<LoadPlan> steps;
  try {
    dump::derive_counters(records);
    counts.skipped_ephemerals =
        std::erase_if(records, [](const dump::DumpedZnode& znode) { return znode.is_ephemeral; });
    steps = plan_load(std::move(records), arguments);
  } catch (const std::bad_alloc&) {
    return does_not_fit_into_memory();
  }
  zk::Result<void> done = steps ? compare_with_existing(client, *steps, arguments.overwrite) : outcome_of(steps);
  // Only a load may fill a znode that exists. For cp and mv, somebody has created it since they looked.
  if (done && command != "load" && !arguments.overwrite && !steps->empty() && steps->front().exists) {
    done = zk::error(zk::Code::node_exists, arguments.path + " exists, so nothing was written");
  }
  done = done && !steps->empty() ? write_steps(client, command, arguments.target.client_options(), *steps) : done;
  if (!done) {
    return std::unexpected(done.error());
  }
  for (const LoadStep& step : *steps) {
    counts.created += step.exists ? 0U : 1U;
    counts.updated += step.exists && (step.sets_data || step.sets_acl) ? 1U : 0U;
  }
  return counts;
}

void print_load_counts(std::string_view command, const Arguments& arguments, const LoadCounts& counts) {
  if (arguments.json) {
    print_line(json_line()
                   .field("path", arguments.path)
                   .field("created", counts.created)
                   .field("updated", counts.updated)
                   .field("skipped_ephemerals", counts.skipped_ephemerals)
                   .finish());
  } else if (counts.skipped_ephemerals > 0) {
    report(command, fmt::format("ephemeral znodes were skipped: {}", counts.skipped_ephemerals));
  }
}

zk::Result<void> run_load(zk::Client& client, const Arguments& arguments) {
  std::optional<ProgressLine> progress;
  if (arguments.file != "-" || ::isatty(STDIN_FILENO) == 0) {  // It would overwrite what is being typed.
    progress.emplace("load");
  }
  zk::Result<std::vector<dump::DumpedZnode>> records = read_dump(arguments);
  const zk::Result<LoadCounts> counts =
      records ? write_records(client, "load", arguments, std::move(*records)) : std::unexpected(records.error());
  if (counts) {
    print_load_counts("load", arguments, *counts);
  }
  return outcome_of(counts);
}

}  // namespace quorate::cli::znodes
