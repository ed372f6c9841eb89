// quorate load. It checks the whole input, and compares it with what exists, before its first write.

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "cli/connect/json.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/connect/text.hpp"
#include "cli/znodes/commands.hpp"
#include "cli/znodes/dump_format.hpp"
#include "cli/znodes/notation.hpp"
#include "cli/znodes/pipeline.hpp"
#include "cli/znodes/subtree.hpp"
#include "tree/path.hpp"

namespace quorate::cli::znodes {

namespace {

constexpr std::size_t dump_bytes_max = 1U << 30;
// Requests of the largest size must fit into zk::Options::max_pending_bytes.
constexpr std::size_t data_pipeline_depth = 48;

// What has to be done for one znode of the dump.
struct LoadStep {
  DumpedZnode znode{};  // With the path that it is loaded to.
  zk::Acl first_acl{};  // To create it with.
  bool exists = false;
  bool sets_data = false;
  bool sets_acl = false;
};

// The length of a create request: its header, lengths and mode, and its strings.
std::size_t create_request_bytes(const LoadStep& step, const std::string& chroot) {
  std::size_t bytes = 24 + chroot.size() + step.znode.path.size() + step.znode.data.size();
  for (const zk::AclEntry& entry : step.first_acl.empty() ? zk::Acl{zk::AclEntry{}} : step.first_acl) {
    bytes += 12 + entry.scheme.size() + entry.id.size();
  }
  return bytes;
}

bool lets_everybody_create(const zk::AclEntry& entry) {
  return entry.scheme == "world" && (entry.permissions & zk::permission::create) != 0;
}

zk::Result<std::vector<LoadStep>> plan_load(std::vector<DumpedZnode> dumped, const Arguments& arguments) {
  const zk::Result<zk::Options> options = arguments.connection.client_options();
  if (!options) {
    return std::unexpected(options.error());
  }
  // A parent whose ACL might keep us from creating its children has this entry too, until they are there.
  constexpr std::int32_t needed = zk::permission::create | zk::permission::admin;
  const zk::AclEntry loader =
      options->credentials.empty() && options->sasl.mechanism == zk::SaslOptions::Mechanism::none
          ? zk::AclEntry{needed, "world", "anyone"}
          : zk::AclEntry{needed, "auth", ""};
  std::set<std::string, std::less<>> parents;
  for (const DumpedZnode& znode : dumped) {
    if (znode.path != "/") {
      parents.emplace(tree::parent_of(znode.path));
    }
  }
  const std::string chroot = arguments.connection.chroot();
  std::vector<LoadStep> steps;
  for (DumpedZnode& znode : dumped) {
    if (arguments.no_acl) {
      znode.acl.clear();
    }
    LoadStep step{.first_acl = znode.acl};
    if (!znode.acl.empty() && parents.contains(znode.path) && std::ranges::none_of(znode.acl, lets_everybody_create)) {
      step.first_acl.push_back(loader);
      step.sets_acl = true;
    }
    znode.path = znode.path == "/" ? arguments.path : child_path(arguments.path, znode.path.substr(1));
    step.znode = std::move(znode);
    if (create_request_bytes(step, chroot) > options->max_request_bytes) {
      return zk::error(zk::Code::bad_arguments, fmt::format("{} does not fit into a request of {} bytes",
                                                            step.znode.path, options->max_request_bytes));
    }
    steps.push_back(std::move(step));
  }
  return steps;
}

// Makes the call for each step that is `wanted`, in order, and passes its result to `take`.
template <class T, class Call, class Take>
zk::Result<void> for_steps(std::vector<LoadStep>& steps, const std::function<bool(const LoadStep&)>& wanted,
                           const Call& call, const Take& take) {
  std::vector<LoadStep*> chosen;
  for (LoadStep& step : steps) {
    if (wanted(step)) {
      chosen.push_back(&step);
    }
  }
  return pipeline<T>(
      chosen.size(), data_pipeline_depth,
      [&](std::size_t at, zk::Callback<T> done) { return call(*chosen[at], std::move(done)); },
      [&](std::size_t at, const zk::Result<T>& result) { return take(*chosen[at], result); });
}

// Finds out which znodes exist, and refuses to change them without --overwrite. An empty root that is open to everybody
// is only a place to load into, and may be changed.
zk::Result<void> compare_with_existing(zk::Client& client, std::vector<LoadStep>& steps, bool overwrite) {
  bool root_is_blank = false;
  zk::Result<void> read = for_steps<zk::Data>(
      steps, [](const LoadStep&) { return true; },
      [&](const LoadStep& step, auto done) { return client.get_async(step.znode.path, std::move(done)); },
      [&](LoadStep& step, const zk::Result<zk::Data>& data) {
        step.exists = data.has_value();
        step.sets_data = data && data->bytes != step.znode.data;
        step.sets_acl = step.sets_acl && !step.exists;
        root_is_blank = root_is_blank || (&step == steps.data() && data && data->bytes.empty());
        return !data && data.error().code == zk::Code::no_node ? zk::Result<void>() : outcome_of(data);
      });
  if (!read) {
    return read;
  }
  read = for_steps<zk::NodeAcl>(
      steps, [](const LoadStep& step) { return step.exists && !step.znode.acl.empty(); },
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

zk::Result<void> write_steps(zk::Client& client, std::vector<LoadStep>& steps) {
  const auto check = [](const LoadStep&, const auto& result) { return outcome_of(result); };
  zk::Result<void> result =
      steps.front().exists ? zk::Result<void>() : create_parents(client, steps.front().znode.path);
  if (result) {
    result = for_steps<zk::Created>(
        steps, [](const LoadStep& step) { return !step.exists; },
        [&](const LoadStep& step, auto done) {
          const zk::CreateOptions how{.acl = step.first_acl, .null_data = step.znode.is_null};
          return client.create_async(step.znode.path, step.znode.data, how, std::move(done));
        },
        check);
  }
  if (result) {
    result = for_steps<zk::Stat>(
        steps, [](const LoadStep& step) { return step.sets_data; },
        [&](const LoadStep& step, auto done) {
          return client.set_async(step.znode.path, step.znode.data, zk::any_version, std::move(done));
        },
        check);
  }
  if (result) {
    result = for_steps<zk::Stat>(
        steps, [](const LoadStep& step) { return step.sets_acl; },
        [&](const LoadStep& step, auto done) {
          return client.set_acl_async(step.znode.path, step.znode.acl, zk::any_version, std::move(done));
        },
        check);
  }
  return result;
}

zk::Result<std::vector<DumpedZnode>> read_dump(const std::string& file) {
  const zk::Result<std::string> text = read_input(file, dump_bytes_max);
  if (!text) {
    return std::unexpected(text.error());
  }
  return parse_dump(*text);
}

}  // namespace

zk::Result<void> run_load(zk::Client& client, const Arguments& arguments) {
  zk::Result<std::vector<DumpedZnode>> dumped = read_dump(arguments.file);
  if (!dumped) {
    return outcome_of(dumped);
  }
  const std::size_t skipped = std::erase_if(*dumped, [](const DumpedZnode& znode) { return znode.is_ephemeral; });
  zk::Result<std::vector<LoadStep>> steps = plan_load(std::move(*dumped), arguments);
  if (!steps) {
    return outcome_of(steps);
  }
  if (zk::Result<void> compared = compare_with_existing(client, *steps, arguments.overwrite); !compared) {
    return compared;
  }
  if (zk::Result<void> written = steps->empty() ? zk::Result<void>() : write_steps(client, *steps); !written) {
    report("load", "the subtree may be partly loaded; remove the cause below and load again with --overwrite");
    return written;
  }
  if (arguments.json) {
    const auto is_updated = [](const LoadStep& step) { return step.exists && (step.sets_data || step.sets_acl); };
    print_line(JsonObject()
                   .text("path", arguments.path)
                   .number("created", std::ranges::count(*steps, false, &LoadStep::exists))
                   .number("updated", std::ranges::count_if(*steps, is_updated))
                   .number("skipped_ephemerals", skipped)
                   .str());
  } else if (skipped > 0) {
    report("load", fmt::format("ephemeral znodes were skipped: {}", skipped));
  }
  return {};
}

}  // namespace quorate::cli::znodes
