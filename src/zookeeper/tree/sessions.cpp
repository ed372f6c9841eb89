// Sessions in the tree (protocol 8, R-712 to R-718): created, resumed and closed by entries of the log.

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/common/session_ids.hpp"
#include "zookeeper/tree/doomed_ephemerals.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

std::optional<SessionId> Tree::create_session(const ApplyContext& context, NodeId server, std::int32_t timeout_ms,
                                              const Password& password) {
  TreeState& state = *state_;
  const std::int64_t number = raw(session_id_at(server, context.zxid));
  if (number == 0 || number == container_owner) {
    return std::nullopt;
  }
  const Session session{
      .id = SessionId{number}, .password = password, .timeout_ms = timeout_ms, .owner = server, .generation = 1};
  if (!state.sessions.insert(session)) {
    return std::nullopt;
  }
  state.mark_new_session(session.id);
  state.session_digest += session_term(session);
  return session.id;
}

Status Tree::resume_session(const ApplyContext& /*context*/, SessionId id, const Password& password, NodeId server,
                            std::int32_t timeout_ms) {
  TreeState& state = *state_;
  if (!state.sessions.password_matches(id, password)) {
    return Status::session_expired;
  }
  state.before_session_change(id);
  Session* session = state.sessions.find_mutable(id);
  ensure(session != nullptr, "a session whose password matched exists");
  state.session_digest -= session_term(*session);
  session->owner = server;
  session->timeout_ms = timeout_ms;
  session->generation += 1;
  state.session_digest += session_term(*session);
  return Status::ok;
}

void Tree::keep_receipt(SessionId id, std::int64_t sequence, std::string receipt) {
  TreeState& state = *state_;
  Session* const session = state.sessions.find_mutable(id);
  ensure(session != nullptr && sequence > 0, "a receipt belongs to a numbered write of a live session");
  state.before_session_change(id);
  state.session_digest -= session_term(*session);
  session->sequence = sequence;
  state.sessions.set_receipt(*session, std::move(receipt));
  state.session_digest += session_term(*session);
}

Status Tree::put_back_session(const Session& wanted) {
  TreeState& state = *state_;
  if (Session* const known = state.sessions.find_mutable(wanted.id)) {
    state.before_session_change(wanted.id);
    state.session_digest -= session_term(*known);
    state.sessions.set_receipt(*known, wanted.receipt);
    *known = wanted;
  } else if (is_ephemeral_owner(raw(wanted.id)) || (state.switches.has_ff_sessions && is_ttl_owner(raw(wanted.id)))) {
    state.sessions.insert(wanted);
    state.mark_new_session(wanted.id);
  } else {
    return Status::bad_arguments;
  }
  state.session_digest += session_term(wanted);
  return Status::ok;
}

// Ephemerals are reported to the history in path order, because the order of a session's list differs between replicas.
Status Tree::close_session(const ApplyContext& context, SessionId id, std::size_t at_once_max) {
  constexpr std::size_t leftover_sessions_max = 256;
  TreeState& state = *state_;
  const Session* session = state.sessions.find(id);
  if (session == nullptr) {
    return Status::session_expired;
  }
  state.before_session_change(id);
  state.session_digest -= session_term(*session);
  DoomedEphemerals doomed(state, id);
  const std::span<const DoomedEphemerals::Item> items = doomed.items();
  if (items.size() > at_once_max && !doomed.has_system_znodes() && state.leftovers.size() < leftover_sessions_max) {
    state.leftovers.emplace_back(state, std::move(doomed), id, context.zxid);
    if (context.changes != nullptr) {
      context.changes->defer_changes();
    }
  } else {
    doomed.sort(0, items.size());
    for (std::size_t i = 0; i < items.size(); ++i) {
      doomed.prefetch_beyond(state, i);
      state.remove_checked(items[i].slot, items[i].key, items[i].parent, doomed.path(items[i]), context);
    }
  }
  ensure(!state.ephemerals.contains(raw(id)), "no ephemeral outlives its session");
  state.sessions.erase(id);
  return Status::ok;
}

void Tree::reclaim(std::size_t znodes, ChangeSink* changes) {
  TreeState& state = *state_;
  if (!state.leftovers.empty() && state.leftovers.front().reclaim(state, znodes, changes)) {
    state.leftovers.pop_front();
    if (changes != nullptr) {
      changes->end_deferred();
    }
  }
}

bool Tree::has_leftovers() const {
  return !state_->leftovers.empty();
}

const SessionTable& Tree::sessions() const {
  return state_->sessions;
}

std::size_t Tree::ephemeral_count(SessionId owner) const {
  const auto list = state_->ephemerals.find(raw(owner));
  return list == state_->ephemerals.end() ? 0 : list->second.count;
}

std::size_t Tree::ephemeral_path_bytes(SessionId owner) const {
  const auto list = state_->ephemerals.find(raw(owner));
  return list == state_->ephemerals.end() ? 0 : list->second.path_bytes;
}

void Tree::for_each_ephemeral(SessionId id, const std::function<bool(std::string_view path)>& visit) const {
  const auto list = state_->ephemerals.find(raw(id));
  if (list == state_->ephemerals.end()) {
    return;
  }
  for (SlotNumber slot = list->second.first; slot != no_slot; slot = state_->znodes.find_extra(slot)->list_next) {
    if (!visit(state_->path_of(slot))) {
      return;
    }
  }
}

}  // namespace quorate::tree
