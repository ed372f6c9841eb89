#include "zookeeper/recovery/rule_commands.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <string_view>
#include <tuple>

#include "support/base/display/shell_word.hpp"
#include "support/base/display/visible.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::recovery {
namespace {

using RuleKind = tree::AccessRule::Kind;

// The views point into `step`.
tree::AccessChange change_in(const formats::RuleStep& step) {
  return wire::decode_access_change(step.change).value_or(tree::AccessChange{});
}

// The steps that concern one rule. An identity has one grant for a path, so reading and writing count as one rule.
struct RuleSpan {
  std::size_t first = 0;
  std::size_t last = 0;
};

// Returns the last step of each rule that passes the test, in their order. A report from a file may hold malformed
// steps, which are left out.
RuleSteps last_steps(const RuleSteps& steps, const auto& is_wanted) {
  std::map<std::tuple<RuleKind, std::string_view, std::string_view, std::string_view>, RuleSpan> spans;
  for (std::size_t at = 0; at < steps.size(); ++at) {
    if (const tree::AccessRule rule = change_in(steps[at]).rule;
        tree::AccessTable::fault_of({.rule = rule, .removes = true}).empty()) {
      const std::tuple key(std::min(rule.kind, RuleKind::reads), rule.identity.scheme, rule.identity.id, rule.target);
      spans.try_emplace(key, RuleSpan{.first = at}).first->second.last = at;
    }
  }
  std::vector<std::size_t> places;
  for (const auto& [key, span] : spans) {
    if (is_wanted(change_in(steps[span.first]), change_in(steps[span.last]))) {
      places.push_back(span.last);
    }
  }
  std::ranges::sort(places);
  RuleSteps wanted;
  std::ranges::transform(places, std::back_inserter(wanted), [&steps](std::size_t at) { return steps[at]; });
  return wanted;
}

bool takes_access_away(const tree::AccessChange& change) {
  return change.removes != (change.rule.kind == RuleKind::revoked || change.rule.kind == RuleKind::closed);
}

bool is_in_effect(const tree::AccessChange& change, const tree::AccessTable& rules) {
  const tree::AccessRule& rule = change.rule;
  if (change.removes || !rule.is_grant()) {
    return (rules.check({.rule = rule, .removes = true}) == tree::Status::ok) != change.removes;
  }
  return std::ranges::any_of(rules.rules_of(rule.identity), [&rule](const tree::AccessRule& each) {
    return each.kind == rule.kind && each.target == rule.target;
  });
}

bool needs_hash(const tree::AccessChange& change) {
  const tree::Identity& identity = change.rule.identity;
  return identity.scheme == "digest" && !identity.id.contains(':') && !change.removes &&
         change.rule.kind != RuleKind::revoked;
}

bool needs_certificate(const tree::AccessChange& change) {
  return change.rule.kind == RuleKind::revoked && !change.rule.target.empty();
}

std::string arguments_of(const tree::AccessChange& change) {
  const tree::AccessRule& rule = change.rule;
  const std::string who = rule.identity == tree::anyone
                              ? "anyone"
                              : shell_word(fmt::format("{}:{}{}", rule.identity.scheme, rule.identity.id,
                                                       needs_hash(change) ? ":HASH" : ""));
  const std::string path = shell_word(rule.target);
  if (rule.kind == RuleKind::revoked) {
    return (change.removes ? "reinstate " : "revoke ") + (needs_certificate(change) ? "--certificate FILE" : who);
  }
  if (rule.kind == RuleKind::operates) {
    return fmt::format("operator {}{}", who, change.removes ? " --remove" : "");
  }
  if (rule.kind == RuleKind::closed) {
    return (change.removes ? "open " : "close ") + path;
  }
  return change.removes ? fmt::format("remove {} {}", who, path)
                        : fmt::format("grant {} {} {}", who, rule.kind == RuleKind::reads ? "read" : "write", path);
}

RuleSteps steps_after(RuleSteps steps, std::uint64_t zxid) {
  std::erase_if(steps, [zxid](const formats::RuleStep& step) { return step.zxid <= zxid; });
  return steps;
}

}  // namespace

RuleSteps net_steps_after(const RuleSteps& steps, std::uint64_t zxid) {
  return last_steps(steps_after(steps, zxid), [](const tree::AccessChange& first, const tree::AccessChange& last) {
    const bool was_present = first.removes;
    return last.removes ? was_present : !was_present || first.rule.kind != last.rule.kind;
  });
}

RuleSteps last_restrictions(const RuleSteps& steps) {
  return last_steps(steps, [](const tree::AccessChange& /*first*/, const tree::AccessChange& last) {
    return takes_access_away(last);
  });
}

std::string list_commands(const RuleSteps& steps) {
  std::string text;
  for (const formats::RuleStep& step : steps) {
    const tree::AccessChange change = change_in(step);
    text +=
        fmt::format("\n  {}{}{}{}\n      quorate access {}", step.zxid == 0 ? "" : fmt::format("0x{:x}  ", step.zxid),
                    visible_text(describe(change)), needs_hash(change) ? " (fill in the HASH of its password)" : "",
                    needs_certificate(change) ? " (FILE holds that certificate)" : "", arguments_of(change));
  }
  return text;
}

std::string describe_lost_rules(const formats::RuleLog& log, const tree::AccessTable& kept, std::uint64_t zxid) {
  RuleSteps lost = last_steps(log.steps, [&kept](const tree::AccessChange& /*first*/, const tree::AccessChange& last) {
    return !is_in_effect(last, kept);
  });
  // An earlier step that is not in effect belongs to a fork, or the data that is kept has reversed it.
  std::erase_if(
      lost, [zxid](const formats::RuleStep& step) { return step.zxid <= zxid && !takes_access_away(change_in(step)); });
  std::string text;
  if (!lost.empty()) {
    text = fmt::format("warning: at least these later changes of rules are lost. Repeat those that still apply:{}\n",
                       list_commands(lost));
  }
  if (log.after > zxid) {
    text +=
        fmt::format("warning: the journal does not show whether rules changed within the lost zxids 0x{:x}..0x{:x}\n",
                    zxid + 1, log.after);
  }
  return text;
}

std::string describe_latest_restrictions(const formats::RuleLog& log) {
  constexpr std::ptrdiff_t shown_max = 20;
  RuleSteps steps = last_restrictions(log.steps);
  steps.erase(steps.begin(), steps.end() - std::min(shown_max, std::ssize(steps)));
  return steps.empty() ? ""
                       : fmt::format(
                             "access: these are the latest changes of rules here that take access away. If the cluster "
                             "has gone on without this server's writes, repeat those that it lacks:{}\n",
                             list_commands(steps));
}

}  // namespace quorate::recovery
