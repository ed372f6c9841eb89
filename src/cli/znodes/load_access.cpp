#include "cli/znodes/load_access.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "cli/connect/text.hpp"
#include "dump/notation.hpp"
#include "replica/front/auth/digest.hpp"
#include "server/process/true_random.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::znodes {

namespace {

using MultiResult = zk::Result<std::vector<zk::OpResult>>;

// A transaction that tries out an ACL at `place`, where no znode exists. Its last operation fails, so it never has an
// effect, and the first operation that fails tells what is not allowed.
std::vector<zk::Op> acl_trial(const std::string& place, const LoadStep& step) {
  std::vector<zk::Op> operations{zk::Op::create(place, "", {.acl = step.znode.acl})};
  if (step.sets_data) {
    operations.push_back(zk::Op::set(place, ""));
  }
  if (step.gets_children) {
    operations.push_back(zk::Op::create(child_path(place, "x")));
  }
  if (step.raises_counter) {
    operations.push_back(zk::Op::raise_counter(place, 0));
  }
  operations.push_back(zk::Op::create(place));
  return operations;
}

zk::Code trial_outcome(const MultiResult& result) {
  const bool has_passed =
      result || (result.error().code == zk::Code::node_exists && result.error().failed_operation > 0U);
  return has_passed ? zk::Code::ok : result.error().code;
}

// A missing znode whose parent exists: the first that the load will create, if there is one.
zk::Result<std::string> trial_place(zk::Client& client, const LoadPlan& plan) {
  const auto missing = std::ranges::find(plan, false, &LoadStep::exists);
  if (missing == plan.end()) {
    return child_path(plan.front().znode.path, fmt::format("{:016x}", server::true_random()));
  }
  for (std::string place = missing->znode.path; place != "/";) {
    std::string parent(tree::parent_of(place));
    const auto stat = client.exists(parent);
    if (stat ? stat->has_value() : stat.error().code == zk::Code::no_auth) {
      return place;
    }
    if (!stat) {
      return std::unexpected(stat.error());
    }
    place = std::move(parent);
  }
  return zk::error(zk::Code::no_node, "the chroot does not exist");
}

bool sets_dumped_acl(const LoadStep& step) {
  return (!step.exists || step.sets_acl) && !step.znode.acl.empty() && step.znode.acl != zk::Acl{zk::AclEntry{}};
}

// Makes one trial for all steps that have the same ACL and the same needs.
zk::Result<void> try_acls(zk::Client& client, LoadPlan& plan, const std::string& place) {
  std::map<std::string, std::vector<LoadStep*>> alike;
  for (LoadStep* step : steps_where(plan, sets_dumped_acl)) {
    std::string key = fmt::format("{} {} {}", step->sets_data, step->gets_children, step->raises_counter);
    for (const zk::AclEntry& entry : step->znode.acl) {
      const std::string text = dump::acl_text(entry);
      key += fmt::format(" {} {}", text.size(), text);
    }
    alike[key].push_back(step);
  }
  std::vector<std::vector<LoadStep*>> groups;
  groups.reserve(alike.size());
  for (auto& [key, group] : alike) {
    groups.push_back(std::move(group));
  }
  return pipeline<std::vector<zk::OpResult>>(
      groups.size(), data_pipeline_depth,
      [&](std::size_t at, auto done) { return client.multi_async(acl_trial(place, *groups[at][0]), std::move(done)); },
      [&](std::size_t at, const MultiResult& result) -> zk::Result<void> {
        const zk::Code code = trial_outcome(result);
        for (LoadStep* step : groups[at]) {
          step->needs_grant = code == zk::Code::no_auth;
        }
        if (code == zk::Code::invalid_acl) {
          return zk::error(code, excerpt(groups[at][0]->znode.path) +
                                     ": the server refuses its ACL, so nothing was written; enable the ACL's scheme on "
                                     "the servers, log in if it is auth, or use --no-acl");
        }
        return code == zk::Code::ok || code == zk::Code::no_auth ? zk::Result<void>() : outcome_of(result);
      });
}

zk::AclEntry grant_to_own_logins() {
  return {.permissions = zk::permission::all, .scheme = "auth", .id = ""};
}

zk::Result<zk::AclEntry> grant_without_digest(zk::Client& client, const std::string& place) {
  const MultiResult result = client.multi(acl_trial(place, {.znode = {.acl = {grant_to_own_logins()}}}));
  if (trial_outcome(result) == zk::Code::invalid_acl) {
    return zk::error(
        zk::Code::no_auth,
        "the dump's ACLs keep an anonymous client from filling the znodes, so nothing was written; log in, "
        "or use --no-acl");
  }
  return grant_to_own_logins();
}

zk::Result<zk::AclEntry> grant_to_random_login(zk::Client& client, zk::Options options, const std::string& place) {
  const std::string secret = fmt::format("quorate-load:{:016x}{:016x}", server::true_random(), server::true_random());
  // A server without the digest scheme ends the session that tries it, so another session goes first.
  options.credentials.push_back({.scheme = "digest", .secret = secret});
  if (const zk::Result<zk::Client> other = zk::Client::connect(options); !other) {
    return other.error().code == zk::Code::auth_failed ? grant_without_digest(client, place)
                                                       : std::unexpected(other.error());
  }
  if (const zk::Result<void> added = client.add_auth(options.credentials.back()); !added) {
    return std::unexpected(added.error());
  }
  // Servers do not tell their DigestAuthenticationProvider.digestAlg.
  for (const char* algorithm : {"SHA1", "SHA-256", "SHA3-256", "SHA-512", "SHA-384", "SHA3-512", "SHA3-384", "MD5"}) {
    if (!replica::is_digest_algorithm(algorithm)) {
      continue;
    }
    zk::AclEntry entry{
        .permissions = zk::permission::all, .scheme = "digest", .id = replica::digest_id(secret, algorithm)};
    const MultiResult result = client.multi(acl_trial(place, {.znode = {.acl = {entry}}, .gets_children = true}));
    if (trial_outcome(result) == zk::Code::ok) {
      return entry;
    }
    if (result.error().code != zk::Code::no_auth) {
      return std::unexpected(result.error());
    }
  }
  return grant_to_own_logins();
}

bool uses_scheme_auth(const LoadStep& step) {
  return std::ranges::count(step.znode.acl, "auth", &zk::AclEntry::scheme) > 0;
}

}  // namespace

zk::Result<zk::AclEntry> arrange_access(zk::Client& client, const zk::Options& options, LoadPlan& plan) {
  if (std::ranges::none_of(plan, sets_dumped_acl)) {
    return grant_to_own_logins();
  }
  const zk::Result<std::string> place = trial_place(client, plan);
  if (!place) {
    return std::unexpected(place.error());
  }
  if (const MultiResult plain = client.multi(acl_trial(*place, {})); trial_outcome(plain) != zk::Code::ok) {
    if (plain.error().is_transient() || !std::ranges::all_of(plan, &LoadStep::exists)) {
      return std::unexpected(plain.error());
    }
    // The load creates nothing, so it need not be allowed to. But then the ACLs cannot be tried out.
    for (LoadStep* step : steps_where(plan, sets_dumped_acl)) {
      step->needs_grant = step->sets_data;
    }
    return grant_to_own_logins();
  }
  if (const zk::Result<void> tried = try_acls(client, plan, *place); !tried) {
    return std::unexpected(tried.error());
  }
  if (std::ranges::none_of(plan, &LoadStep::needs_grant) || std::ranges::any_of(plan, uses_scheme_auth)) {
    return grant_to_own_logins();
  }
  return grant_to_random_login(client, options, *place);
}

}  // namespace quorate::cli::znodes
