#include "programs/cli/shell/quotas.hpp"

#include <cstdint>
#include <fmt/format.h>
#include <string>
#include <string_view>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/shell/requests.hpp"
#include "programs/cli/znodes/subtree.hpp"
#include "support/base/text.hpp"
#include "zookeeper/subtree_blocking/calls.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/quota.hpp"

namespace quorate::cli::shell {

namespace {

std::string quota_path(std::string_view path) {
  return fmt::format("{}{}", tree::quota_root_path, path == "/" ? "" : path);
}

std::string limits_path(std::string_view path) {
  return child_path(quota_path(path), tree::quota_limits_name);
}

std::string stats_path(std::string_view path) {
  return child_path(quota_path(path), tree::quota_stats_name);
}

std::string with_limit(std::string_view limits, std::string_view option, std::int64_t value) {
  const char* const key = option == "n"   ? "count"
                          : option == "b" ? "bytes"
                          : option == "N" ? "countHardLimit"
                                          : "byteHardLimit";
  // Appending is enough, because the last value of a repeated key wins.
  return tree::QuotaText(fmt::format("{};{}={}", limits, key, value)).text();
}

// Fails if an ancestor or a descendant of `path` has a quota, because quotas cannot be nested.
zk::Result<void> check_no_nested_quota(zk::Client& client, const std::string& path) {
  for (std::string_view parent = tree::parent_of(path); parent != "/"; parent = tree::parent_of(parent)) {
    const auto limits = client.exists(limits_path(parent));
    if (!limits) {
      return znodes::outcome_of(limits);
    }
    if (*limits) {
      return refusal(fmt::format("{} has a parent {} which has a quota", path, parent));
    }
  }
  const auto below = znodes::subtree_paths(client, quota_path(path));
  if (!below) {
    return below.error().code == zk::Code::no_node ? zk::Result<void>() : znodes::outcome_of(below);
  }
  for (const std::string& found : *below) {
    if (tree::name_of(found) == tree::quota_limits_name && found != limits_path(path)) {
      return refusal(
          fmt::format("{} has a child {} which has a quota", path, tree::quota_subject(tree::parent_of(found))));
    }
  }
  return {};
}

zk::Result<void> create_quota(zk::Client& client, const std::string& path, const std::string& limits) {
  zk::Result<void> result = subtree_blocking::create_parents(
      client, limits_path(path), [&client](const std::string& parent) { return client.create(parent); });
  if (result) {
    result = znodes::outcome_of(client.create(limits_path(path), limits));
  }
  if (result) {
    result = znodes::outcome_of(client.create(stats_path(path), tree::QuotaText(0, 0).text()));
  }
  return result;
}

zk::Result<void> remove_quota(zk::Client& client, const std::string& path) {
  for (const std::string& znode : {limits_path(path), stats_path(path)}) {
    if (zk::Result<void> removed = client.remove(znode); !removed && removed.error().code != zk::Code::no_node) {
      return removed;
    }
  }
  // Also remove the ancestors in the quota tree, stopping at the first that still has children.
  for (std::string_view subject = path; subject != "/"; subject = tree::parent_of(subject)) {
    if (zk::Result<void> removed = client.remove(quota_path(subject)); !removed) {
      return removed.error().code == zk::Code::not_empty ? zk::Result<void>() : removed;
    }
  }
  return {};
}

// Reads a quota znode. A no_node error is reworded to name the user's `path` instead of the internal znode.
zk::Result<zk::Data> read_quota(zk::Client& client, const std::string& znode, const std::string& path) {
  zk::Result<zk::Data> data = client.get(znode);
  if (!data && data.error().code == zk::Code::no_node) {
    return refusal(fmt::format("quota for {} does not exist.", path));
  }
  return data;
}

}  // namespace

zk::Result<void> set_quota(ShellSession& session, const Call& call) {
  zk::Client& client = session.client();
  const std::string& path = call.operands[0];
  if (call.options.size() != 1) {
    return refusal();
  }
  const auto& [option, text] = *call.options.begin();
  const std::int64_t value = parse_number<std::int64_t>(text).value_or(-1);
  if (value < (option == "n" || option == "N" ? 1 : 0)) {
    return refusal("A quota is a number of znodes above 0, or a number of bytes from 0");
  }
  if (path == "/" || (path + "/").starts_with(quota_path("/") + "/")) {
    return refusal("A quota cannot be set on / or under /zookeeper/quota");
  }
  if (const zk::Result<zk::Stat> stat = znodes::stat_of(client, path); !stat) {
    return znodes::outcome_of(stat);
  }
  if (zk::Result<void> checked = check_no_nested_quota(client, path); !checked) {
    return checked;
  }
  const zk::Result<zk::Data> limits = client.get(limits_path(path));
  if (!limits) {
    return limits.error().code == zk::Code::no_node ? create_quota(client, path, with_limit("", option, value))
                                                    : znodes::outcome_of(limits);
  }
  return znodes::outcome_of(
      client.set(limits_path(path), with_limit(limits->bytes, option, value), limits->stat.version));
}

zk::Result<void> list_quota(ShellSession& session, const Call& call) {
  const std::string& path = call.operands[0];
  const zk::Result<zk::Data> limits = read_quota(session.client(), limits_path(path), path);
  if (!limits) {
    return znodes::outcome_of(limits);
  }
  const zk::Result<zk::Data> stats = read_quota(session.client(), stats_path(path), path);
  if (stats) {
    print_line(fmt::format("Output quota for {} {}", name_for_stdout(path), tree::QuotaText(limits->bytes).text()));
    print_line(fmt::format("Output stat for {} {}", name_for_stdout(path), tree::QuotaText(stats->bytes).text()));
  }
  return znodes::outcome_of(stats);
}

zk::Result<void> delete_quota(ShellSession& session, const Call& call) {
  const std::string& path = call.operands[0];
  const zk::Result<zk::Data> limits = read_quota(session.client(), limits_path(path), path);
  if (!limits) {
    return znodes::outcome_of(limits);
  }
  if (call.options.empty()) {
    return remove_quota(session.client(), path);
  }
  std::string text = limits->bytes;
  for (const auto& option : call.options) {
    text = with_limit(text, option.first, -1);
  }
  return znodes::outcome_of(session.client().set(limits_path(path), text, limits->stat.version));
}

}  // namespace quorate::cli::shell
