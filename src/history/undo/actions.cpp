#include "history/undo/actions.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <string_view>

#include "history/runs.hpp"
#include "history/undo/moves.hpp"
#include "history/undo/scope_reader.hpp"

namespace quorate::history {
namespace {

using Positions = std::vector<std::size_t>;  // Ascending indexes into a burst's transactions.

constexpr std::int32_t large_value_bytes = 256 << 10;

bool includes_position(const Positions& positions, std::size_t position) {
  return std::ranges::binary_search(positions, position);
}

// Whether the transaction has a change within `top`, of `type` if that is given. Ephemeral znodes are ignored, because
// no undo restores them.
bool touches(const Transaction& transaction, std::string_view top, std::optional<zk::ChangeType> type = {}) {
  return std::ranges::any_of(transaction.changes, [&](const Footprint& each) {
    return each.type == type.value_or(each.type) && !each.is_ephemeral && is_within(each.path, top);
  });
}

bool has_change_of(const Transaction& transaction, std::string_view path) {
  return std::ranges::find(transaction.changes, path, &Footprint::path) != transaction.changes.end();
}

bool is_part_of_a_copy(const Transaction& transaction) {
  using enum zk::ChangeType;
  return transaction.is_all(created) || transaction.is_all(acl_changed) || transaction.is_all(counter_raised) ||
         (transaction.is_full() && !touches(transaction, "/", deleted));
}

// Finds the command, such as a recursive delete, a copy or a move, that a given transaction of a Burst belongs to.
// Writes outside the command's subtree are ignored.
class CommandMatcher {
 public:
  using Proof = std::function<bool(const UndoScope&)>;

  CommandMatcher(const Burst& burst, Proof proves)
      : all_(burst.transactions), session_(burst.session), proves_(std::move(proves)) {}

  [[nodiscard]] Action match(std::size_t anchor) const {
    using enum zk::ChangeType;
    const Transaction& transaction = all_[anchor];
    if (transaction.is_all(deleted)) {
      const Positions deletes = recursive(anchor, deleted);
      return move_of(deletes).value_or(action_of(Action::Kind::removal, deletes, deleted));
    }
    const bool may_copy = is_part_of_a_copy(transaction);
    if (std::optional<Action> move = may_copy ? move_after(anchor) : move_of({anchor})) {
      return std::move(*move);
    }
    if (transaction.is_all(acl_changed)) {
      return action_of(Action::Kind::acl_change, recursive(anchor, acl_changed), acl_changed);
    }
    const Positions copy = may_copy ? copy_around(anchor) : Positions{anchor};
    return action_of(copy.size() > 1 ? Action::Kind::copy : Action::Kind::transaction, copy);
  }

 private:
  struct Copied {
    std::size_t position = 0;  // The index of the transaction that created the znode.
    std::int32_t data_length = -1;
  };
  using Copies = std::map<std::string_view, Copied>;
  using Gone = std::vector<const Footprint*>;  // The deleted znodes, children first.

  [[nodiscard]] bool is_close(std::size_t one, std::size_t other) const {
    return all_[std::max(one, other)].time_ms - all_[std::min(one, other)].time_ms <= run_pause_ms_max;
  }

  [[nodiscard]] Action action_of(Action::Kind kind, const Positions& positions,
                                 std::optional<zk::ChangeType> only = {}) const {
    Action action{.kind = kind, .top = std::string(all_[positions.front()].top())};
    std::optional<std::int64_t> session;
    bool names_session = true;
    for (const std::size_t at : positions) {
      action.transactions.push_back(&all_[at]);
      action.changes += all_[at].changes.size();
      action.top.resize(common_top(action.top, all_[at].top()).size());
      session = session ? session : all_[at].session;
      names_session = names_session && all_[at].shows_all_authors;
    }
    // With a session filter in the scope, every change whose author is hidden becomes a conflict. So if some authors
    // are hidden, add the filter only when the scope would otherwise include an unrelated transaction.
    for (std::size_t at = positions.front(); only && !names_session && at < positions.back(); ++at) {
      names_session = !includes_position(positions, at) && touches(all_[at], action.top, only);
    }
    action.scope = {.path = action.top,
                    .to = all_[positions.front()].zxid - 1,
                    .through = all_[positions.back()].zxid,
                    .session = names_session ? session : std::nullopt,
                    .only = positions.size() > 1 ? only : std::nullopt};
    return action;
  }

  // Returns the transactions of the recursive delete or ACL change that includes the transaction at index `anchor`. The
  // command's root is taken to be the highest ancestor znode that got the same type of change.
  [[nodiscard]] Positions recursive(std::size_t anchor, zk::ChangeType type) const {
    constexpr std::size_t tops_max = 256;
    const std::string_view path = all_[anchor].top();
    Positions tops;
    for (std::size_t at = type == zk::ChangeType::deleted ? anchor : 0; at < all_.size() && tops.size() < tops_max;
         ++at) {
      const Transaction& each = all_[at];
      if (each.may_be_of(session_) && is_within(path, each.changes.back().path) && each.is_all(type) &&
          each.top() == each.changes.back().path) {
        tops.push_back(at);
      }
    }
    std::ranges::sort(tops, {}, [this](std::size_t at) { return std::pair(all_[at].changes.back().path.size(), at); });
    for (const std::size_t top : tops) {
      Positions run{top};
      std::optional<std::int64_t> session = session_ ? session_ : all_[top].session;
      extend(run, type, /*is_backwards=*/true, session);
      std::ranges::reverse(run);
      if (type == zk::ChangeType::acl_changed) {  // zkCli sets ACLs from the top down.
        extend(run, type, /*is_backwards=*/false, session);
      }
      if (includes_position(run, anchor)) {
        return run;
      }
    }
    return {anchor};
  }

  // Appends to `run` the neighbouring transactions that make the same type of change below the command's root. The root
  // is the last znode that the transaction `run.back()` changed. Stops when the session does something else to that
  // subtree.
  void extend(Positions& run, zk::ChangeType type, bool is_backwards, std::optional<std::int64_t>& session) const {
    const Footprint& top = all_[run.back()].changes.back();
    const auto step = [is_backwards](std::size_t from) { return is_backwards ? from - 1 : from + 1; };  // 0 wraps.
    for (std::size_t at = step(run.back()); at < all_.size() && is_close(at, run.back()); at = step(at)) {
      const Transaction& each = all_[at];
      if (!each.may_be_of(session)) {
        continue;
      }
      // A command that deletes in batches does not begin with single small deletes. If the session is unknown, assume
      // that they come from another client, such as a worker that has finished some jobs.
      if (!session && type == zk::ChangeType::deleted && all_[run.back()].changes.size() > 1 && each.is_all(type) &&
          each.changes.size() == 1 && !each.is_full()) {
        continue;
      }
      if (each.is_all(type) && is_within(each.top(), top.path) && !has_change_of(each, top.path) &&
          each.changes.back().acl_checksum == top.acl_checksum) {
        run.push_back(at);
        session = session ? session : each.session;
      } else if (touches(each, top.path, type) || touches(each, top.path, zk::ChangeType::created)) {
        return;
      }
    }
  }

  // Returns the move that these deletes belong to, if any. A candidate copy is found by names and sizes, and then
  // verified by its values.
  [[nodiscard]] std::optional<Action> move_of(const Positions& deletes) const {
    Gone gone;
    for (const std::size_t at : deletes) {
      for (const Footprint& change : all_[at].changes) {
        if (change.type == zk::ChangeType::deleted && !change.is_ephemeral) {
          gone.push_back(&change);
        }
      }
    }
    const bool is_atomic = !all_[deletes.front()].is_all(zk::ChangeType::deleted);
    if (gone.empty() || (!is_atomic && gone.size() == 1 && gone.back()->data_length < large_value_bytes)) {
      return std::nullopt;  // One small znode can equal another by chance, which is no evidence of a move.
    }
    const std::string& from = gone.back()->path;
    const Copies copies = copies_in(is_atomic ? deletes.front() : 0, deletes.back());
    const std::optional<std::string_view> to = top_of_copy(gone, copies);
    if (!to || copies.at(*to).position > deletes.front()) {
      return std::nullopt;
    }
    Positions positions;
    for (std::size_t at = copies.at(*to).position; at <= deletes.back(); ++at) {
      if (includes_position(deletes, at) || (all_[at].may_be_of(session_) && touches(all_[at], *to))) {
        positions.push_back(at);
      }
    }
    Action move = action_of(Action::Kind::move, positions);
    UndoScope both_ends = move.scope;
    both_ends.path = move.moved_from = from;
    both_ends.moved_to = move.moved_to = *to;
    if (!(is_atomic ? does_nothing_else(move) : is_one_command(move, copies, gone)) || !proves_(both_ends)) {
      return std::nullopt;
    }
    // If an atomic move also created parents, keep the scope of the whole transaction, so that they are undone too.
    if (!is_atomic || copies.size() == gone.size()) {
      move.scope = std::move(both_ends);
    }
    return move;
  }

  [[nodiscard]] static bool does_nothing_else(const Action& move) {
    return std::ranges::all_of(move.transactions.front()->changes, [&move](const Footprint& each) {
      return is_within(each.path, move.moved_from)
                 ? each.type == zk::ChangeType::deleted
                 : overlaps(each.path, each.type == zk::ChangeType::created, move.moved_to);
    });
  }

  // Whether the copy and the delete plausibly came from one move command. Equal contents are not enough: both subtrees
  // may have been created together, or the copy may be another user's backup.
  [[nodiscard]] static bool is_one_command(const Action& move, const Copies& copies, const Gone& gone) {
    const auto source = copies.find(move.moved_from);
    if (source != copies.end() && source->second.position >= copies.at(move.moved_to).position) {
      return false;
    }
    constexpr std::size_t large_move_changes = 5000;  // From this size on, `mv` needs several requests.
    const bool is_large =
        move.changes >= large_move_changes || std::ranges::any_of(move.transactions, &Transaction::is_full);
    // Subtrees without any data can be equal without being copies.
    const bool has_value = std::ranges::any_of(gone, [](const Footprint* each) { return each->data_length > 0; });
    return is_large || (has_value && move.scope.session && source == copies.end());
  }

  [[nodiscard]] Copies copies_in(std::size_t first, std::size_t last) const {
    Copies copies;
    for (std::size_t at = first; at <= last; ++at) {
      for (const Footprint& change : all_[at].changes) {
        if (change.type == zk::ChangeType::created && !change.is_ephemeral && all_[at].may_be_of(session_)) {
          copies[change.path] = {.position = at, .data_length = change.data_length};
        } else if (change.type == zk::ChangeType::data_changed && copies.contains(change.path)) {
          copies[change.path].data_length = change.data_length;  // A large value is set after its create.
        }
      }
    }
    return copies;
  }

  [[nodiscard]] static std::optional<std::string_view> top_of_copy(const Gone& gone, const Copies& copies) {
    const std::string& from = gone.back()->path;
    const auto is_below = [&from](const Footprint* each) { return is_within(each->path, from); };
    if (!std::ranges::all_of(gone, is_below)) {
      return std::nullopt;
    }
    // Several subtrees may have the right shape, for example after an earlier move. Choose the most recently created.
    std::optional<std::string_view> newest;
    for (const auto& [candidate, copied] : copies) {
      const std::string_view to = candidate;
      const auto has_copy = [&](const Footprint* each) {
        const auto copy = copies.find(rebased(each->path, from, to));
        return copy != copies.end() && copy->second.data_length == each->data_length;
      };
      if ((!newest || copied.position > copies.at(*newest).position) && !overlaps(to, true, from) &&
          std::ranges::all_of(gone, has_copy)) {
        newest = to;
      }
    }
    return newest;
  }

  // Returns the move whose copy phase includes the transaction `anchor`, if there is one.
  [[nodiscard]] std::optional<Action> move_after(std::size_t anchor) const {
    constexpr int attempts_max = 16;
    std::vector<bool> is_seen(all_.size());
    int attempts = 0;
    for (std::size_t at = anchor + 1; at < all_.size() && attempts < attempts_max; ++at) {
      const Transaction& next = all_[at];
      if (is_seen[at] || !next.may_be_of(session_) || !next.is_all(zk::ChangeType::deleted) || !touches(next, "/")) {
        continue;
      }
      const Positions deletes = recursive(at, zk::ChangeType::deleted);
      std::optional<Action> move = move_of(deletes);
      if (move && std::ranges::count(move->transactions, &all_[anchor]) > 0) {
        return move;
      }
      for (const std::size_t position : deletes) {
        is_seen[position] = true;
      }
      ++attempts;
    }
    return std::nullopt;
  }

  // Returns the transactions of the copy or load that includes `anchor`. Such a command starts a new request only when
  // the previous one is full, and writes only within the subtree that its first request created.
  [[nodiscard]] Positions copy_around(std::size_t anchor) const {
    const std::string_view path = all_[anchor].top();
    for (std::size_t first = 0; first <= anchor; ++first) {
      const Footprint& top = all_[first].changes.front();
      if (top.type == zk::ChangeType::created && is_within(path, top.path) && all_[first].session == session_ &&
          all_[first].top() == top.path) {
        if (Positions copy = copy_from(first); includes_position(copy, anchor)) {
          return copy;
        }
      }
    }
    return {anchor};
  }

  [[nodiscard]] Positions copy_from(std::size_t first) const {
    const std::string& top = all_[first].changes.front().path;
    Positions positions{first};
    for (std::size_t at = first + 1; at < all_.size() && is_close(positions.back(), at); ++at) {
      const Transaction& next = all_[at];
      if (!next.may_be_of(session_) || !touches(next, top)) {
        continue;
      }
      // If the author is hidden, a single small write could come from any client, so it is not counted as part of the
      // copy.
      const bool is_own = next.session == session_ && (session_ || next.changes.size() > 1 || next.is_full());
      const bool follows = (is_own && (all_[positions.back()].is_full() || next.is_full())) ||
                           (next.is_all(zk::ChangeType::acl_changed) && all_[first].changes.size() > 1);
      if (!follows || !is_part_of_a_copy(next) || !is_within(next.top(), top)) {
        break;
      }
      positions.push_back(at);
    }
    return positions;
  }

  const std::deque<Transaction>& all_;
  const std::optional<std::int64_t> session_;
  const Proof proves_;
};

}  // namespace

std::string Action::summary() const {
  if (kind == Kind::move) {
    return "a move of " + moved_from + " to " + moved_to;
  }
  if (kind == Kind::removal) {
    return "a delete of " + counted_things(changes, "znode") + " within " + top;
  }
  if (kind == Kind::acl_change) {
    return "an ACL change of " + counted_things(changes, "znode") + " within " + top;
  }
  const std::string extent = counted_things(changes, "change") + " within " + top;
  if (kind == Kind::copy) {
    return "a copy with " + extent;
  }
  const auto creates = static_cast<std::size_t>(
      std::ranges::count(transactions.front()->changes, zk::ChangeType::created, &Footprint::type));
  return "a transaction with " + extent + (creates > 0 ? " that created " + counted_things(creates, "znode") : "");
}

bool ActionFinder::proves(const UndoScope& move) {
  const auto [known, is_new] = proofs_.try_emplace(move.text(), false);
  if (is_new) {
    ScopeReader ends(pages_, move, limits_);
    known->second = ends.read(*move.through) && is_proven_move(ends.changes(), move.path, move.moved_to);
    reader_.spend(ends.changes().paths().size());
  }
  return known->second;
}

Action ActionFinder::action_at(std::int64_t zxid) {
  const std::deque<Transaction>& all = burst_.transactions;
  const auto anchor = std::ranges::lower_bound(all, zxid, {}, &Transaction::zxid);
  const CommandMatcher matcher(burst_, [this](const UndoScope& move) { return proves(move); });
  Action action = matcher.match(static_cast<std::size_t>(anchor - all.begin()));
  const std::int64_t margin_ms = std::min(action.transactions.front()->time_ms - all.front().time_ms,
                                          all.back().time_ms - action.transactions.back()->time_ms);
  action.may_be_partial =
      burst_.is_cut_off && margin_ms <= run_pause_ms_max &&
      (action.kind == Action::Kind::removal || action.kind == Action::Kind::acl_change || anchor->is_full());
  return action;
}

zk::Result<Action> ActionFinder::find_transaction(const std::string& path, std::int64_t zxid) {
  zk::Result<Burst> burst = reader_.read_one(path, zxid);
  if (!burst) {
    return std::unexpected(burst.error());
  }
  burst_ = std::move(*burst);
  burst_.is_clipped = true;
  return action_at(zxid);
}

zk::Result<Action> ActionFinder::find(const std::string& path, std::int64_t zxid) {
  const auto known = std::ranges::lower_bound(burst_.transactions, zxid, {}, &Transaction::zxid);
  // Read a new burst unless the previous one contains this transaction. Reuse is much cheaper than reading, so it is
  // charged only a small amount of the reader's budget.
  if (known == burst_.transactions.end() || known->zxid != zxid || !known->session ||
      known->session != burst_.session || burst_.is_clipped || !reader_.spend(burst_.transactions.size() / 16)) {
    burst_ = {};  // Free the old burst before reading the new one.
    zk::Result<Burst> burst = reader_.read(path, zxid);
    if (!burst) {
      return std::unexpected(burst.error());
    }
    burst_ = std::move(*burst);
  }
  return action_at(zxid);
}

}  // namespace quorate::history
