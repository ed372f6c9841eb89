#include "zookeeper/admin/cluster/effect_survey.hpp"

#include <algorithm>
#include <vector>

#include "support/base/excerpt.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/common/client_names.hpp"
#include "zookeeper/replica/front/connections/traffic_sample.hpp"

namespace quorate::admin {
namespace {

bool is_new_revocation(const tree::AccessChange& change) {
  return change.rule.kind == tree::AccessRule::Kind::revoked && !change.removes;
}

void add_near_miss(std::vector<std::string>& names, std::string name) {
  constexpr std::size_t names_max = 10;
  if (names.size() < names_max && std::ranges::count(names, name) == 0) {
    names.push_back(std::move(name));
  }
}

void add_resembling(std::vector<std::string>& names, const tree::Identity& revoked, const tree::Identity& known) {
  if (is_login(known) && resembles(revoked, known)) {
    add_near_miss(names, public_name(known));
  }
}

void write_matches(JsonWriter& json, const Survey& survey, const tree::AccessTable& rules,
                   const tree::AccessRule& revoked) {
  EffectReport all;
  for (const MemberAnswer& answer : survey.members) {
    const EffectReport own = answer.report.effect.value_or(EffectReport{});
    all.has_seen_login = all.has_seen_login || own.has_seen_login || own.sessions > 0;
    std::ranges::for_each(own.near_misses, [&all](const std::string& name) { add_near_miss(all.near_misses, name); });
  }
  bool has_rule = false;
  tree::Identity previous;
  rules.for_each([&](const tree::AccessRule& rule) {
    if (rule.kind == tree::AccessRule::Kind::revoked || std::exchange(previous, rule.identity) == rule.identity) {
      return;
    }
    if (rule.identity == revoked.identity ||
        tree::Identity{rule.identity.scheme, public_id(rule.identity)} == revoked.identity) {
      has_rule = true;
    } else if (!all.has_seen_login) {
      add_resembling(all.near_misses, revoked.identity, rule.identity);
    }
  });
  json.field("matches_login", all.has_seen_login).field("matches_rule", has_rule);
  json.field("near_misses", all.has_seen_login ? std::vector<std::string>() : all.near_misses);
}

}  // namespace

void EffectSurvey::visit(replica::Front& front) {
  std::multimap<SessionId, const replica::TrafficEvent*> requests;
  const auto& samples = front.traffic_sample().samples();
  for (std::size_t at = 0; at < samples.size(); ++at) {
    requests.emplace(samples[at].session, &samples[at]);
  }
  front.for_each_connection([&](const replica::ConnectionInfo& client) {
    const tree::ChangeEffect effect(tree_.access(), change_, client.credentials);
    const std::optional<tree::Right> loss = client.credentials.empty() ? std::nullopt : effect.loss();
    if (!loss) {
      for (const tree::Identity& login : is_new_revocation(change_) ? client.credentials : tree::CredentialsView()) {
        add_resembling(report_.near_misses, change_.rule.identity, login);
      }
      return;
    }
    const replica::ClientNames names = replica::client_names(client.credentials);
    AffectedClients& group = clients_[{names.identities, names.ip}];
    if (group.uses.empty()) {
      group = {names.ip,
               names.identities,
               group.sessions,
               client.session,
               find_use(effect, front.watches(), client),
               loss == tree::Right::write};
    }
    for (auto [each, end] = requests.equal_range(client.session); each != end && group.uses.empty(); ++each) {
      const replica::TrafficEvent& request = *each->second;
      const std::optional<tree::Right> lost = effect.loss_at(request.path);
      if (lost == tree::Right::read || (lost && request.kind == replica::TrafficEvent::Kind::write)) {
        group.uses = excerpt(request.path);
      }
    }
    ++group.sessions;
    ++report_.sessions;
  });
}

// Returns the path of an ephemeral or a watch that the client could no longer use, or an empty text.
std::string EffectSurvey::find_use(const tree::ChangeEffect& effect, const tree::WatchTable& watches,
                                   const replica::ConnectionInfo& client) {
  constexpr std::size_t paths_a_client = 1000;
  const std::size_t reserve = paths_left_ - std::min(paths_left_, paths_a_client);
  std::string found;
  const auto goes_on = [&](std::string_view path, bool is_lost) {
    found = is_lost && found.empty() ? excerpt(path) : found;
    paths_left_ -= paths_left_ > 0 ? 1U : 0U;
    return found.empty() && paths_left_ > reserve;
  };
  tree_.for_each_ephemeral(client.session,
                           [&](std::string_view path) { return goes_on(path, effect.loss_at(path).has_value()); });
  watches.for_each_watch(tree::WatcherId{client.watcher}, [&](std::string_view path, tree::WatchKind kind) {
    const bool is_above =
        kind == tree::WatchKind::persistent_recursive && !path.empty() && tree::lies_within(change_.rule.target, path);
    return goes_on(path, (is_above ? effect.loss() : effect.loss_at(path)) == tree::Right::read);
  });
  return found;
}

EffectReport EffectSurvey::finish(const replica::SessionLogins& logins) {
  for (const bool is_in_use : {true, false}) {
    for (const auto& [key, group] : clients_) {
      if (group.uses.empty() != is_in_use && report_.clients.size() < report_rows_max) {
        report_.clients.push_back(group);
      }
    }
  }
  if (tree::AccessTable alone; is_new_revocation(change_) && alone.change(change_) == tree::Status::ok) {
    logins.for_each_recent([&](tree::CredentialsView login) {
      if (alone.is_revoked(login)) {
        report_.has_seen_login = true;
      } else {
        add_resembling(report_.near_misses, change_.rule.identity, login.front());
      }
    });
  }
  return std::move(report_);
}

std::string effect_json(const Survey& survey, const tree::AccessTable& rules, const tree::AccessChange& change,
                        std::uint32_t level) {
  JsonWriter json = json_line();
  std::vector<std::string> unasked;
  std::uint64_t sessions = 0;
  json.key("clients").begin_array();
  for (const MemberAnswer& answer : survey.members) {
    const std::string server = std::to_string(raw(answer.server));
    if (!answer.report.effect) {
      unasked.push_back(server);
      continue;
    }
    sessions += answer.report.effect->sessions;
    for (const AffectedClients& each : answer.report.effect->clients) {
      json.begin_object();
      json.field("identities", split_nonempty(each.identities, '\n')).field("address", each.ip).field("server", server);
      json.field("sessions", each.sessions).field("session", hex_id(raw(each.session)));
      json.text_or_null("uses", each.uses).field("keeps_reading", each.keeps_reading).end();
    }
  }
  json.end();
  json.field("sessions", sessions).field("servers_not_asked", unasked).field("feature_level", level);
  if (is_new_revocation(change)) {
    write_matches(json, survey, rules, change.rule);
  }
  return json.finish();
}

}  // namespace quorate::admin
