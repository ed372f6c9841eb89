#include "zookeeper/replica/sessions/session_logins.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::replica {

void SessionLogins::note(SessionId session, tree::CredentialsView credentials) {
  if (tree_.sessions().find(session) == nullptr) {
    return;
  }
  std::vector<Credentials>& known = logins_[session];
  const auto is_same = [credentials](const Credentials& each) { return std::ranges::equal(each.view(), credentials); };
  if (std::ranges::any_of(known, is_same)) {
    return;
  }
  if (known.size() == logins_max) {
    known.erase(known.begin() + 1);
  }
  known.emplace_back(credentials);
  note_recent(credentials);
  if (tree_.access().is_revoked(credentials)) {
    revoked_.try_emplace(session);
  }
}

bool SessionLogins::has_used(SessionId session, const tree::Identity& login) const {
  const auto known = logins_.find(session);
  return known != logins_.end() && std::ranges::any_of(known->second, [&login](const Credentials& each) {
           return std::ranges::count(each.view(), login) > 0;
         });
}

void SessionLogins::note_recent(tree::CredentialsView credentials) {
  const auto mark = std::ranges::find_if(credentials, tree::is_certificate_mark);
  for (const tree::Identity& each : credentials) {
    if (is_login(each) && each.id.size() <= tree::AccessTable::text_bytes_max) {
      const std::string_view certificate = each.scheme == "x509" && mark != credentials.end() ? mark->id : "";
      recent_.insert({std::string(each.scheme), std::string(each.id), std::string(certificate)});
    }
  }
  if (recent_.size() >= recent_max) {
    less_recent_ = std::exchange(recent_, {});
  }
}

void SessionLogins::for_each_recent(const std::function<void(tree::CredentialsView)>& visit) const {
  for (const auto* logins : {&recent_, &less_recent_}) {
    for (const auto& [scheme, id, mark] : *logins) {
      visit(std::array{tree::Identity{scheme, id}, tree::Identity{"quorate", mark}});
    }
  }
}

void SessionLogins::note_write(SessionId session, tree::CredentialsView credentials, bool may_have_created) {
  if (may_have_created && tree_.ephemeral_count(session) > 0) {
    note(session, credentials);
  }
  if (std::exchange(last_writer_, session) != session && writers().size() < writers_max) {
    const auto login = std::ranges::find_if(credentials, tree::is_login);
    if (login != credentials.end() && std::ranges::count(writers(), *login) == 0 &&
        !tree_.access().is_operator(credentials)) {
      writers_.add(login->scheme, login->id);
    }
  }
}

void SessionLogins::prune() {
  std::erase_if(logins_, [this](const auto& each) { return tree_.sessions().find(each.first) == nullptr; });
  find_revoked();
}

void SessionLogins::find_revoked() {
  const tree::AccessTable& access = tree_.access();
  if (std::exchange(checked_rules_, access.logins_digest()) == access.logins_digest()) {
    return;
  }
  for (const auto& [session, known] : logins_) {
    if (std::ranges::any_of(known, [&access](const Credentials& each) { return access.is_revoked(each.view()); })) {
      revoked_.try_emplace(session);
    }
  }
}

// Only the first few are in flight at a time, so that they leave room for the writes of other clients.
std::vector<SessionId> SessionLogins::take_due(MonoTime now) {
  constexpr std::size_t in_flight_max = 256;
  constexpr std::int64_t repeat_ms = 1000;
  std::vector<SessionId> due;
  std::size_t in_flight = 0;
  for (auto each = revoked_.begin(); each != revoked_.end() && in_flight < in_flight_max;) {
    const tree::Session* const session = tree_.sessions().find(each->first);
    if (session == nullptr || session->is_revoked()) {
      each = revoked_.erase(each);
      continue;
    }
    // An entry that names an older generation has no effect, so a resume calls for another attempt.
    if (Attempt& attempt = each->second; attempt.generation != session->generation || attempt.repeat_at <= now) {
      attempt = {.generation = session->generation, .repeat_at = after_ms(now, repeat_ms)};
      due.push_back(session->id);
    }
    ++each;
    ++in_flight;
  }
  return due;
}

}  // namespace quorate::replica
