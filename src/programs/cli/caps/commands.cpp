#include "programs/cli/caps/commands.hpp"

#include <algorithm>
#include <cstddef>
#include <fmt/format.h>
#include <functional>
#include <quorate/client.hpp>
#include <string>
#include <utility>
#include <vector>

#include "programs/cli/caps/targets.hpp"
#include "programs/cli/connect/outage.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/holds.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::cli::caps {
namespace {

using replica::Cap;
using replica::StoredCap;

std::string cap_path(std::string_view name) {
  return child_path(tree::members_path, name);
}

std::string_view scope_name(const Cap& cap) {
  return replica::cap_scope_names.at(std::to_underlying(cap.scope));
}

// Opens a session without the user's chroot, because caps are stored outside it, below /zookeeper/config. run_on_caps()
// still applies the chroot to the path of a subtree cap.
zk::Result<zk::Client> connect_without_chroot(const ClusterTarget& cluster) {
  zk::Options options = cluster.client_options();
  options.servers = cluster.hosts();
  return connect_client(options);
}

zk::Result<std::vector<StoredCap>> fetch_caps(zk::Client& client) {
  if (const zk::Result<void> synced = client.sync(tree::members_path); !synced) {
    return std::unexpected(synced.error());
  }
  const zk::Result<zk::Children> children = client.children(tree::members_path);
  if (!children) {
    return std::unexpected(children.error());
  }
  std::vector<replica::CapZnode> znodes;
  for (const std::string& name : children->names) {
    if (!name.starts_with(replica::cap_name_prefix)) {
      continue;
    }
    if (const zk::Result<zk::Data> data = client.get(cap_path(name))) {
      znodes.push_back({.name = name, .data = data->bytes});
    } else if (data.error().code != zk::Code::no_node) {
      return std::unexpected(data.error());
    }
  }
  return replica::read_caps(std::move(znodes));
}

// Returns the operations that delete every stored cap with the same target as `cap`, in any spelling of that target. If
// a malformed znode occupies the name that `cap` needs, it is deleted too.
std::vector<zk::Op> removals_of(const Cap& cap, const std::vector<StoredCap>& stored) {
  std::vector<zk::Op> removals;
  for (const StoredCap& each : stored) {
    if (each.name == replica::cap_znode_name(cap) || (each.cap && replica::has_same_target(*each.cap, cap))) {
      removals.push_back(zk::Op::remove(cap_path(each.name)));
    }
  }
  return removals;
}

zk::Result<void> change_caps(zk::Client& client, const std::vector<zk::Op>& operations) {
  const auto done = client.multi(operations);
  if (done) {
    return {};
  }
  const zk::Code code = done.error().code;
  if (code == zk::Code::no_auth) {
    return zk::error(code,
                     "changing caps needs the rights to create and delete below /zookeeper/config; log in as the super "
                     "user, with --auth, SASL or a certificate, and check the password");
  }
  if (code == zk::Code::no_node || code == zk::Code::node_exists) {
    return zk::error(code, "somebody else has just changed this cap; see quorate limit list, and try again");
  }
  return std::unexpected(done.error());
}

// Returns why the cap probably matches nothing, or an empty string. A subtree that looks like a pattern is accepted if
// a znode of that exact name exists.
std::string doubt_about(zk::Client& client, const Cap& cap) {
  std::string doubt = doubt_about_target(cap);
  if (doubt.empty() || cap.scope != replica::CapScope::subtree) {
    return doubt;
  }
  const auto found = client.exists(cap.target);
  return (found ? found->has_value() : found.error().code == zk::Code::no_auth) ? "" : doubt;
}

JsonWriter cap_json(const Cap& cap) {
  const auto rate = [](std::uint64_t number) { return number > 0 ? std::optional(number) : std::nullopt; };
  JsonWriter json = json_line();
  json.field("scope", scope_name(cap))
      .field("target", cap.target)
      .field("requests", rate(cap.rates.requests))
      .field("bytes", rate(cap.rates.bytes))
      .field("sessions", rate(cap.rates.sessions));
  return json;
}

void print_cap_table(const std::vector<StoredCap>& stored) {
  const auto cell = [](std::uint64_t number) { return number > 0 ? std::to_string(number) : ""; };
  std::vector<std::vector<std::string>> rows{{"scope", "target", "requests/s", "bytes/s", "sessions/s"}};
  for (const auto& [name, cap] : stored) {
    if (cap) {
      rows.push_back({std::string(scope_name(*cap)), name_for_stdout(cap->target), cell(cap->rates.requests),
                      cell(cap->rates.bytes), cell(cap->rates.sessions)});
    } else {
      report("limit", fmt::format("the servers ignore {}: {}", cap_path(name), cap.error().message));
    }
  }
  if (rows.size() > 1) {
    reports::print_table(std::move(rows));
  } else {
    print_line("There are no caps.");
  }
}

// Asks an admin port which clients the caps are delaying. Listing the caps must also work without an admin port, so the
// timeout is short and a failure is only a warning.
reports::Json fetch_holds(ConnectionOptions connection) {
  constexpr std::int32_t wait_ms_max = 3000;
  connection.connect_timeout_ms = std::min(connection.connect_timeout_ms, wait_ms_max);
  const auto answer = reports::ask_any_admin("limit", connection, {.route = "traffic?limit=1", .key = "total"});
  if (!answer) {
    report("limit", "cannot tell whom the caps are holding: " + answer.error().message);
    return {};
  }
  if (const std::string missing = reports::text_at(answer->json, "unreachable"); !missing.empty()) {
    report("limit", "cannot tell whom the caps are holding on these servers: " + missing);
  }
  return reports::member_of(answer->json, "held");
}

void print_caps_as_json(const std::vector<StoredCap>& stored, const reports::Json& held) {
  JsonWriter json = json_line();
  if (!held.empty()) {
    json.key("held").literal(held.dump(-1, ' ', /*ensure_ascii=*/true, reports::Json::error_handler_t::replace));
  }
  json.key("caps").begin_array();
  for (const auto& [name, cap] : stored) {
    if (cap) {
      json.value(cap_json(*cap));
    }
  }
  json.end();
  json.key("ignored").begin_array();
  for (const auto& [name, cap] : stored) {
    if (!cap) {
      json.begin_object();
      json.field("path", cap_path(name)).field("reason", cap.error().message).end();
    }
  }
  print_line(json.finish());
}

using CapAction = std::function<zk::Result<void>(zk::Client&, const Cap&, const std::vector<StoredCap>&)>;
using CapCheck = Result<void> (*)(const Cap&);

// Validates the cap in `options` with `check`, fetches the stored caps and runs `action`. `check` is null for `limit
// list`, which takes no cap.
int run_on_caps(const LimitOptions& options, CapCheck check, const CapAction& action) {
  const auto cluster = ClusterTarget::find(options.connection, ClusterTarget::Role::administrator);
  if (!cluster) {
    return report_failure("limit", cluster.error());
  }
  Cap cap = options.cap;
  if (cap.scope == replica::CapScope::subtree && cap.target.starts_with('/') && !cluster->chroot().empty()) {
    cap.target = cluster->chroot() + (cap.target == "/" ? "" : cap.target);
  }
  if (const Result<void> checked = check == nullptr ? Result<void>{} : check(cap); !checked) {
    return report_failure("limit", zk::error(zk::Code::bad_arguments, checked.error().message).error());
  }
  zk::Result<zk::Client> client = connect_without_chroot(*cluster);
  if (!client) {
    return report_failure("limit", client.error());
  }
  const zk::Result<std::vector<StoredCap>> stored = fetch_caps(*client);
  if (!stored) {
    return report_failure("limit", stored.error());
  }
  const zk::Result<void> acted = action(*client, cap, *stored);
  const zk::Result<void> done = acted ? flush_stdout() : acted;
  return done ? 0 : report_failure("limit", with_outage(done.error(), cluster->client_options()));
}

}  // namespace

std::optional<std::uint64_t> parse_byte_rate(std::string_view text) {
  const std::size_t unit = text.empty() ? std::string_view::npos : std::string_view("KMGkmg").find(text.back());
  const bool has_unit = unit != std::string_view::npos;
  const std::size_t shift = has_unit ? 10 * (1 + unit % 3) : 0;
  const std::uint64_t number =
      parse_number<std::uint64_t>(text.substr(0, text.size() - (has_unit ? 1 : 0))).value_or(0);
  return number > 0 && number <= replica::cap_rate_max >> shift ? std::optional(number << shift) : std::nullopt;
}

int run_set(const LimitOptions& options) {
  const auto set = [&options](zk::Client& client, const Cap& cap,
                              const std::vector<StoredCap>& stored) -> zk::Result<void> {
    if (const std::string doubt = doubt_about(client, cap); !doubt.empty()) {
      return zk::error(zk::Code::bad_arguments, doubt);
    }
    const auto is_other = [&cap](const StoredCap& each) { return each.cap && !has_same_target(*each.cap, cap); };
    if (std::cmp_greater_equal(std::ranges::count_if(stored, is_other), replica::caps_max)) {
      return zk::error(zk::Code::system_error,
                       fmt::format("a cluster has at most {} caps; remove one first", replica::caps_max));
    }
    // Delete and recreate the znode instead of setting it, so that only the ACL of /zookeeper/config controls access.
    std::vector<zk::Op> operations = removals_of(cap, stored);
    operations.push_back(zk::Op::create(cap_path(replica::cap_znode_name(cap)), replica::cap_znode_data(cap),
                                        {.acl = {{.permissions = zk::permission::read}}}));
    zk::Result<void> changed = change_caps(client, operations);
    if (changed) {
      if (options.as_json) {
        print_line(cap_json(cap).finish());
      } else {
        print_cap_table({{.name = "", .cap = cap}});
      }
    }
    return changed;
  };
  return run_on_caps(options, replica::check_cap, set);
}

int run_list(const LimitOptions& options) {
  return run_on_caps(options, nullptr, [&options](zk::Client& /*client*/, const Cap& /*cap*/, const auto& stored) {
    const reports::Json held = stored.empty() ? reports::Json() : fetch_holds(options.connection);
    if (options.as_json) {
      print_caps_as_json(stored, held);
    } else {
      print_cap_table(stored);
      reports::print_holds(reports::Screen(reports::Screen::Overflow::wrapped), held);
    }
    // Warn about suspicious targets. `limit set` first checks whether a path that looks like a pattern exists. That
    // check is skipped here, because the cap on the path could delay it.
    for (const StoredCap& each : stored) {
      if (const std::string doubt = each.cap ? doubt_about_target(*each.cap) : ""; !doubt.empty()) {
        report("limit",
               fmt::format("the servers take {} literally, so it may match nothing: {}", each.cap->target, doubt));
      }
    }
    return zk::Result<void>{};
  });
}

int run_remove(const LimitOptions& options) {
  const auto remove = [&options](zk::Client& client, const Cap& cap,
                                 const std::vector<StoredCap>& stored) -> zk::Result<void> {
    const std::vector<zk::Op> removals = removals_of(cap, stored);
    if (removals.empty()) {
      return zk::error(zk::Code::no_node, fmt::format("the {} {} has no cap", scope_name(cap), cap.target));
    }
    zk::Result<void> changed = change_caps(client, removals);
    if (changed) {
      print_line(options.as_json
                     ? json_line().field("scope", scope_name(cap)).field("target", cap.target).finish()
                     : fmt::format("The cap on the {} {} is removed.", scope_name(cap), name_for_stdout(cap.target)));
    }
    return changed;
  };
  return run_on_caps(options, replica::check_cap_target, remove);
}

}  // namespace quorate::cli::caps
