#include "programs/cli/access/effect_text.hpp"

#include <fmt/format.h>
#include <string>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "support/base/display/visible.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::cli::grants {
namespace {

using reports::Json;
using reports::member_of;
using reports::text_at;

std::string names_at(const Json& object, const char* key) {
  return list_of(member_of(object, key),
                 [](const Json& name) { return name.is_string() ? visible_text(name.get<std::string>()) : "?"; });
}

void list_clients(const Json& effect, const tree::AccessRule& rule, bool is_dry_run) {
  using enum tree::AccessRule::Kind;
  const std::string loss = rule.kind == revoked    ? "its session"
                           : rule.kind == operates ? "the operator's role"
                                                   : "all access there";
  std::vector<std::vector<std::string>> rows{{"client", "address", "server", "sessions", "loses", "seen to use"}};
  std::uint64_t listed = 0;
  for (const bool is_in_use : {true, false}) {
    for (const Json& each : member_of(effect, "clients")) {
      if (text_at(each, "uses").empty() == is_in_use) {
        continue;
      }
      const std::string names = names_at(each, "identities");
      const std::uint64_t count = parse_number<std::uint64_t>(text_at(each, "sessions")).value_or(1);
      listed += count;
      rows.push_back({names.empty() ? "anonymous" : names, text_at(each, "address"), text_at(each, "server"),
                      text_at(each, "session") + (count > 1 ? fmt::format(" and {} more", count - 1) : ""),
                      member_of(each, "keeps_reading") == true ? "writing" : loss,
                      visible_text(text_at(each, "uses"))});
    }
  }
  print_line(is_dry_run ? "These connected clients would lose access:" : "These connected clients have lost access:");
  reports::print_table(std::move(rows));
  if (member_of(effect, "sessions") != listed) {
    print_line(fmt::format("The list has only {} of the {} sessions.", listed, text_at(effect, "sessions")));
  }
  if (rule.kind == revoked) {
    print_line(
        "Their ephemeral znodes stay for one session timeout. If a client has stopped, quorate sessions end frees them "
        "at once.");
  }
}

void warn_of_no_match(const Json& effect, const tree::AccessRule& rule) {
  const std::string name = public_name(rule.identity);
  const bool is_spelled_right = member_of(effect, "matches_rule") == true || !rule.target.empty();
  std::string text =
      is_spelled_right
          ? fmt::format("no client has lately logged in {} {}, as far as the running servers remember",
                        rule.target.empty() ? "as" : "with this certificate of", name)
          : fmt::format("warning: {} matches no recent login and no other rule, so check its spelling", name);
  if (const std::string similar = names_at(effect, "near_misses"); !similar.empty()) {
    text += ". It does not shut out these similar logins: " + similar;
  }
  report("access", text);
}

}  // namespace

void report_effect(const Json& effect, const tree::AccessChange& change, bool is_dry_run, bool lists_clients) {
  const std::string unasked = names_at(effect, "servers_not_asked");
  if (lists_clients && !member_of(effect, "clients").empty()) {
    list_clients(effect, change.rule, is_dry_run);
  } else if (lists_clients && is_dry_run && unasked.empty()) {
    print_line("No connected client would lose access.");
  }
  (void)flush_stdout();
  if (!unasked.empty()) {
    report("access", "warning: the clients of these servers are not known, because they do not answer: " + unasked);
  }
  if (member_of(effect, "matches_login") == false) {
    warn_of_no_match(effect, change.rule);
  }
}

}  // namespace quorate::cli::grants
