#include "zookeeper/recovery/carried_rules.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "support/base/checksum.hpp"
#include "support/base/display/visible.hpp"
#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::recovery {
namespace {

std::unexpected<Error> too_many_rules() {
  return failure(ErrorCode::refused,
                 "the later restrictions do not fit beside the access rules of this data. Nothing was changed. To give "
                 "them up, use quorate restore --drop-protection, or quorate rescue with a new directory, and without "
                 "the journal");
}

std::set<std::string_view> guarded_paths(const tree::AccessTable& rules) {
  std::set<std::string_view> paths;
  rules.for_each([&paths](const tree::AccessRule& rule) {
    if (rule.kind >= tree::AccessRule::Kind::closed) {
      paths.insert(rule.target);
    }
  });
  return paths;
}

// Whether a grant in `rules` includes all that `grant` gives.
bool has_covering_grant(const tree::AccessTable& rules, const tree::AccessRule& grant) {
  const std::optional<tree::AccessRule> held = rules.grant_for({&grant.identity, 1}, grant.target);
  return held && held->kind >= grant.kind;
}

// Whether `rules`, which guard the paths `guards`, permit all that `grant` gives, in its whole subtree.
bool permits_all_of(const tree::AccessTable& rules, const std::set<std::string_view>& guards,
                    const tree::AccessRule& grant) {
  const auto below = guards.lower_bound(grant.target == "/" ? std::string("/") : std::string(grant.target) + '/');
  const bool is_open =
      rules.guard_of(grant.target).empty() && (below == guards.end() || !tree::lies_within(*below, grant.target));
  return is_open || has_covering_grant(rules, grant);
}

// Whether the source may have changes that came after the data that ends at `end`. A source that only lags behind may
// show a restriction that was lifted since. Data that was set aside may be a fork that the operator has given up long
// ago, so its zxids do not count by themselves. The time of `end` is 0 if it is unknown.
bool reaches_beyond(const KnownRules& source, const formats::DataEnd& end) {
  if (end.time_ms != 0 && source.time_ms > end.time_ms) {
    return true;
  }
  return source.log.through > end.zxid && (!source.is_set_aside || source.time_ms >= end.time_ms);
}

tree::AccessChange change_of_step(const formats::RuleStep& step) {
  return wire::decode_access_change(step.change).value_or(tree::AccessChange{});
}

// Applies the steps after `zxid`, and returns false if the table is full.
bool replay_after(tree::AccessTable& rules, const RuleSteps& steps, std::uint64_t zxid) {
  return std::ranges::all_of(steps, [&](const formats::RuleStep& step) {
    return step.zxid <= zxid || rules.replay(change_of_step(step)) != tree::Status::quota_exceeded;
  });
}

// Gives the znodes of `survivor` their later ACLs where those deny more, and adds them to `carried`.
void carry_acls(storage::Disk& disk, replica::Survivor& survivor, const formats::DataEnd& end,
                const std::vector<KnownRules>& known, CarriedRules& carried) {
  constexpr std::size_t named_max = 10;
  LatestAcls latest;
  std::set<std::pair<std::string, std::uint64_t>> journals;
  for (const KnownRules& source : known) {
    if (!reaches_beyond(source, end)) {
      continue;
    }
    latest.add(source.acls);
    if (!source.journal.directory.empty() &&
        journals.emplace(source.journal.directory, source.journal.cluster_high).second) {
      journal::Journal journal(disk, source.journal);
      (void)journal.load_index(0);
      latest.add(journal, static_cast<std::int64_t>(end.zxid));
    }
  }
  const LatestAcls tightened = tightened_acls(survivor.tree(), latest);
  std::size_t count = 0;
  for (const auto& [znode, version] : tightened.all()) {
    survivor.put_back_acl(znode.path, history::acl_views(version.acl), version.aversion);
    carried.digest = checksum(fmt::format("{} {}", znode.path, version.aversion), carried.digest) | 1U;
    if (++count <= named_max) {
      carried.text += fmt::format("  the later ACL of {}\n", visible_text(znode.path));
    }
  }
  if (count > named_max) {
    carried.text += fmt::format("  the later ACLs of {} more znodes\n", count - named_max);
  }
}

}  // namespace

Result<RuleSteps> restrictions_between(const tree::AccessTable& kept, const tree::AccessTable& latest) {
  using Kind = tree::AccessRule::Kind;
  const std::set<std::string_view> kept_guards = guarded_paths(kept);
  const std::set<std::string_view> latest_guards = guarded_paths(latest);
  tree::AccessTable both = kept;
  RuleSteps steps;
  bool fits = true;
  const auto apply = [&](const tree::AccessChange& step) {
    const std::uint64_t before = both.digest();
    fits = both.replay(step) == tree::Status::ok && fits;
    if (both.digest() != before) {
      steps.push_back({.change = wire::encode_access_change(step)});
    }
  };
  kept.for_each([&](const tree::AccessRule& rule) {
    if (rule.is_grant() ? !permits_all_of(latest, latest_guards, rule)
                        : rule.kind == Kind::operates && latest.check({rule, true}) != tree::Status::ok) {
      apply({.rule = rule, .removes = true});
    }
  });
  // A later grant gives nothing new if it replaces a wider one, or if its path was open to everybody.
  latest.for_each([&](const tree::AccessRule& rule) {
    if (rule.is_grant() ? permits_all_of(kept, kept_guards, rule) && !has_covering_grant(both, rule)
                        : rule.kind != Kind::operates) {
      apply({.rule = rule});
    }
  });
  // A path that either side guards must stay guarded, also without the grant that has guarded it.
  for (const auto* const guards : {&kept_guards, &latest_guards}) {
    for (const std::string_view path : *guards) {
      if (both.guard_of(path).empty()) {
        apply({.rule = {.kind = Kind::closed, .target = path}});
      }
    }
  }
  if (!fits) {
    return too_many_rules();
  }
  return steps;
}

Result<tree::AccessTable> latest_rules(const tree::AccessTable& kept, const formats::DataEnd& end,
                                       std::vector<KnownRules> known) {
  std::erase_if(known, [&end](const KnownRules& source) { return !reaches_beyond(source, end); });
  std::ranges::sort(known, {}, [](const KnownRules& source) {
    return std::tuple(!source.is_set_aside, source.time_ms, source.log.through);
  });
  const auto includes_kept = [&end](const formats::DataEnd& point) {
    return point.cluster == end.cluster && point.zxid >= end.zxid;
  };
  tree::AccessTable latest = kept;
  for (const KnownRules& source : known) {
    // Steps before `end` are replayed too, because after a fork the kept data may lack them. Steps before a gap in the
    // source's log are skipped, because a missing step may have reversed them.
    std::uint64_t after = std::min(source.log.after, end.zxid);
    // A snapshot also reflects rule changes that the journal no longer has. It is used only if it includes the kept
    // data, because a snapshot of unrelated data would make every grant look removed.
    if (std::ranges::any_of(source.snapshot_includes, includes_kept)) {
      latest = source.snapshot_rules;
      after = source.snapshot_includes.front().zxid;
    }
    if (!replay_after(latest, source.log.steps, after)) {
      return too_many_rules();
    }
  }
  return latest;
}

Result<CarriedRules> carry_restrictions(storage::Disk& disk, replica::Survivor& survivor, const formats::DataEnd& end,
                                        const std::vector<KnownRules>& known) {
  const tree::AccessTable& rules = survivor.tree().access();
  const Result<tree::AccessTable> latest = latest_rules(rules, end, known);
  const Result<RuleSteps> steps = latest ? restrictions_between(rules, *latest) : std::unexpected(latest.error());
  if (!steps) {
    return std::unexpected(steps.error());
  }
  std::string list;
  for (const formats::RuleStep& step : *steps) {
    const tree::AccessChange change = change_of_step(step);
    survivor.put_back_rule(change);
    list += fmt::format("  {}\n", visible_text(describe(change)));
  }
  formats::RuleLog seen;
  for (const KnownRules& source : known) {
    if (!source.is_set_aside || reaches_beyond(source, end)) {
      merge_rules(seen, source.log);
    }
  }
  CarriedRules carried{.digest = steps->empty() ? 0 : rules.digest() | 1U, .text = list};
  carry_acls(disk, survivor, end, known, carried);
  carried.text = fmt::format(
      "access: {} rules of quorate access are kept. Changes after zxid 0x{:x} are lost, except for the restrictions "
      "that this server's files show{}\n{}{}",
      rules.size(), end.zxid, carried.digest == 0 ? ". There are none" : ". These are carried over:", carried.text,
      describe_lost_rules(seen, rules, end.zxid));
  return carried;
}

}  // namespace quorate::recovery
