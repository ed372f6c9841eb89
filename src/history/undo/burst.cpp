#include "history/undo/burst.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/checksum.hpp"
#include "base/text.hpp"
#include "history/runs.hpp"

namespace quorate::history {
namespace {

using Type = zk::ChangeType;

constexpr std::int32_t first_page_bytes = 4096;  // The first page is small, because most bursts have few changes.
constexpr std::size_t small_transactions_max = 1000;

std::int32_t next_page_bytes(std::int32_t bytes) {
  return std::min(8 * bytes, 1 << 20);
}

Footprint footprint_of(zk::Change& change) {
  const zk::ZnodeImage& image = change.after ? *change.after : *change.before;
  Footprint footprint{.path = std::move(change.path),
                      .type = change.type,
                      .is_ephemeral = image.kind == zk::ZnodeKind::ephemeral,
                      .data_length = image.data_length};
  for (std::size_t at = 0; change.type == Type::acl_changed && at < image.acl.size(); ++at) {
    // Ignore password hashes, because the reader may see them on some znodes and not on others.
    const zk::AclEntry& entry = image.acl[at];
    const std::string name = entry.scheme == "digest" ? entry.id.substr(0, entry.id.find(':')) : entry.id;
    footprint.acl_checksum = checksum(std::to_string(entry.permissions) + entry.scheme + name, footprint.acl_checksum);
  }
  return footprint;
}

std::optional<std::int64_t> session_of(const std::vector<zk::Change>& changes) {
  const auto known = std::ranges::find_if(changes, [](const zk::Change& change) { return change.author.has_value(); });
  return known == changes.end() ? std::nullopt : std::optional(known->author->session_id);
}

Transaction transaction_of_changes(std::vector<zk::Change>& changes) {
  std::ranges::sort(changes, {}, &zk::Change::position);
  Transaction transaction{.zxid = changes.front().position.zxid,
                          .time_ms = changes.front().time_ms,
                          .session = session_of(changes),
                          .shows_all_authors = std::ranges::all_of(
                              changes, [](const zk::Change& each) { return each.author.has_value(); })};
  transaction.changes.reserve(changes.size());
  std::ranges::transform(changes, std::back_inserter(transaction.changes), footprint_of);
  return transaction;
}

// Whether this looks like an application's write. Subtree commands never set a single small value or create an
// ephemeral znode.
bool is_of_an_application(const Transaction& transaction) {
  const auto creates_ephemeral = [](const Footprint& each) { return each.is_ephemeral && each.type == Type::created; };
  return (transaction.changes.size() == 1 && transaction.is_all(Type::data_changed) && !transaction.is_full()) ||
         std::ranges::any_of(transaction.changes, creates_ephemeral);
}

}  // namespace

bool Transaction::is_all(zk::ChangeType type) const {
  const auto fits = [type](const Footprint& each) { return each.type == type || each.type == Type::counter_raised; };
  return std::ranges::all_of(changes, fits) && std::ranges::find(changes, type, &Footprint::type) != changes.end();
}

bool Transaction::is_full() const {
  constexpr std::size_t full_changes = 4000;
  constexpr std::size_t full_bytes = 256U << 10;
  constexpr std::size_t operation_bytes = 48;
  std::size_t bytes = 0;
  for (const Footprint& change : changes) {
    const bool sends_data = change.type == Type::created || change.type == Type::data_changed;
    bytes += operation_bytes + change.path.size() + (sends_data ? static_cast<std::size_t>(change.data_length) : 0);
  }
  return changes.size() >= full_changes || bytes >= full_bytes;
}

std::string_view Transaction::top() const {
  std::string_view top;
  for (const Footprint& change : changes) {
    if (change.type != Type::counter_raised) {
      top = top.empty() ? change.path : common_top(top, change.path);
    }
  }
  return top.empty() ? changes.front().path : top;
}

// Extends a burst in one direction, and decides where it ends.
class BurstReader::Direction {
 public:
  Direction(Burst& burst, bool is_backwards) : burst_(burst), is_backwards_(is_backwards) {
    const Transaction& anchor = is_backwards ? burst.transactions.front() : burst.transactions.back();
    const std::string& path = anchor.changes.front().path;
    area_ = path.substr(0, path.find('/', 1));
    last_time_ms_ = anchor.time_ms;
    for (const Transaction& transaction : burst.transactions) {
      bulk_changes_ += transaction.changes.size() > 1 ? transaction.changes.size() : 0;
    }
    // The low 56 bits of a Quorate session id are the zxid that created the session.
    const std::int64_t created = burst.session.value_or(0) & ((std::int64_t{1} << 56) - 1);
    session_start_ = is_backwards && created < anchor.zxid ? created : 0;
  }

  [[nodiscard]] bool has_ended() const { return has_ended_; }

  void add(zk::Change change) {
    if (!pending_.empty() && pending_.front().position.zxid != change.position.zxid) {
      flush();
    }
    has_ended_ = has_ended_ || is_beyond(change.position.zxid, change.time_ms);
    if (!has_ended_ && change.cause == zk::ChangeCause::request) {
      pending_.push_back(std::move(change));
    }
  }

  // Whether a change lies outside the burst, usually because the pause between the two is too long. A larger burst may
  // pause for longer, because a move rechecks its whole source before deleting it. Only a short pause is allowed if
  // many other changes happened meanwhile, because the session cannot have been waiting for a leader election.
  [[nodiscard]] bool is_beyond(std::int64_t zxid, std::int64_t time_ms) const {
    constexpr std::int64_t longest_pause_ms = 600'000;
    constexpr std::int64_t busy_pause_ms = 1000;
    const std::int64_t pause_ms = is_backwards_ ? last_time_ms_ - time_ms : time_ms - last_time_ms_;
    const std::int64_t extra_ms = std::min(10 * static_cast<std::int64_t>(bulk_changes_), longest_pause_ms);
    return zxid <= session_start_ || pause_ms > run_pause_ms_max + extra_ms ||
           (pause_ms > busy_pause_ms && passed_changes_ > 10'000 + (100 * bulk_changes_));
  }

  void flush() {
    std::vector<zk::Change> changes = std::exchange(pending_, {});
    passed_changes_ += changes.size();
    if (changes.empty()) {
      return;
    }
    Transaction transaction = transaction_of_changes(changes);
    if (transaction.may_be_of(burst_.session)) {
      prolong_by(transaction);
    } else if (std::ranges::none_of(transaction.changes, [this](const Footprint& each) {
                 return (each.type == Type::deleted || each.type == Type::acl_changed) && is_within(each.path, area_);
               })) {
      return;
    }
    if (is_backwards_) {
      burst_.transactions.push_front(std::move(transaction));
    } else {
      burst_.transactions.push_back(std::move(transaction));
    }
  }

 private:
  // Extends the burst's time range to this transaction if it could be part of a command. An application's heartbeats
  // and locks are ignored, because they never stop and would extend the burst forever.
  void prolong_by(const Transaction& transaction) {
    const Footprint& first = transaction.changes.front();
    const bool is_multi = transaction.changes.size() > 1;
    const bool is_own = burst_.session && transaction.session;
    const bool is_repeated = (transaction.is_all(Type::deleted) || transaction.is_all(Type::acl_changed)) &&
                             (is_multi || (!first.is_ephemeral && (is_own || is_within(first.path, area_))));
    if (is_of_an_application(transaction)) {
      return;
    }
    if (is_repeated || transaction.is_full() || (is_own && ++small_transactions_ <= small_transactions_max)) {
      last_time_ms_ = transaction.time_ms;
      passed_changes_ = 0;
      bulk_changes_ += is_multi ? transaction.changes.size() : 0;
    }
    burst_.is_clipped = burst_.is_clipped || small_transactions_ > small_transactions_max;
  }

  Burst& burst_;
  const bool is_backwards_;
  std::string area_;  // The top-level znode, such as "/app", of the transaction from which the search starts.
  std::int64_t session_start_ = 0;
  std::int64_t last_time_ms_ = 0;
  std::size_t passed_changes_ = 0;  // The number of changes seen since last_time_ms_.
  std::size_t bulk_changes_ = 0;    // The number of changes in the burst's multis.
  std::size_t small_transactions_ = 0;
  std::vector<zk::Change> pending_;  // The changes of the transaction being read.
  bool has_ended_ = false;
};

bool BurstReader::spend(std::size_t changes) {
  changes_left_ -= std::min(changes_left_, changes);
  return changes_left_ > 0;
}

zk::Result<Burst> BurstReader::read(const std::string& path, std::int64_t zxid) {
  if (changes_left_ == 0) {
    return zk::error(zk::Code::limit_reached, "there are too many changes to look at");
  }
  Burst burst;
  const zk::Result<std::string> top = read_anchor(path, zxid, burst);
  if (!top) {
    return std::unexpected(top.error());
  }
  if (is_of_an_application(burst.transactions.front())) {
    return burst;
  }
  // Extend forwards first. A larger burst tolerates longer pauses, so the backward search needs to know the size of the
  // later part.
  for (const bool is_backwards : {false, true}) {
    if (const zk::Result<void> read = extend(*top, is_backwards, burst); !read) {
      return std::unexpected(read.error());
    }
  }
  return burst;
}

zk::Result<Burst> BurstReader::read_one(const std::string& path, std::int64_t zxid) {
  Burst burst;
  if (const zk::Result<std::string> top = read_anchor(path, zxid, burst); !top) {
    return std::unexpected(top.error());
  }
  return burst;
}

zk::Result<std::string> BurstReader::read_anchor(const std::string& path, std::int64_t zxid, Burst& burst) {
  for (std::string top = "/";; top = path.substr(0, path.find('/', top.size() + 1))) {
    zk::Result<std::vector<zk::Change>> changes = read_transaction(top, zxid, burst);
    if (!changes) {
      return std::unexpected(changes.error());
    }
    if (std::ranges::any_of(*changes, [&path](const zk::Change& change) {
          return is_within(change.path, path) && change.cause == zk::ChangeCause::request;
        })) {
      burst.session = session_of(*changes);
      burst.transactions.push_back(transaction_of_changes(*changes));
      return top;
    }
    if (top == path) {
      return zk::error(zk::Code::bad_arguments,
                       hex_id(zxid) + " is no request that has changed " + path + " or a znode below it");
    }
  }
}

zk::Result<std::vector<zk::Change>> BurstReader::read_transaction(const std::string& top, std::int64_t zxid,
                                                                  Burst& burst) {
  std::vector<zk::Change> changes;
  // Most transactions have a single change. Starting with max_bytes = 1, which returns one change, avoids reading
  // beyond them.
  for (zk::ChangeQuery query{.recursive = true, .from = zk::Position{zxid}, .max_bytes = 1}; query.from->zxid == zxid;
       query.max_bytes = next_page_bytes(std::max(query.max_bytes, first_page_bytes))) {
    zk::Result<zk::ChangePage> page = pages_(top, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->state == zk::ChangePage::State::not_kept) {
      return zk::error(zk::Code::history_gap, "the history has a gap at " + hex_id(zxid));
    }
    spend(page->changes.size());
    burst.has_hidden = burst.has_hidden || page->is_incomplete;
    std::ranges::copy_if(page->changes, std::back_inserter(changes),
                         [zxid](const zk::Change& change) { return change.position.zxid == zxid; });
    if (page->next == query.from) {
      break;
    }
    query.from = page->next;
  }
  return changes;
}

zk::Result<void> BurstReader::extend(const std::string& top, bool is_backwards, Burst& burst) {
  Direction direction(burst, is_backwards);
  // Leave half of the budget for the backward direction.
  const std::size_t reserve = is_backwards ? 0 : changes_left_ / 2;
  const zk::Position start{is_backwards ? burst.transactions.front().zxid : burst.transactions.back().zxid + 1};
  zk::ChangeQuery query{.recursive = true, .backwards = is_backwards, .from = start, .max_bytes = first_page_bytes};
  for (; !direction.has_ended(); query.max_bytes = next_page_bytes(query.max_bytes)) {
    zk::Result<zk::ChangePage> page = pages_(top, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    // Even a page without visible changes counts against the budget.
    spend(std::max<std::size_t>(page->changes.size(), 1));
    burst.has_hidden = burst.has_hidden || page->is_incomplete;
    for (zk::Change& change : page->changes) {
      direction.add(std::move(change));
    }
    if (page->state == zk::ChangePage::State::not_kept) {
      // The search has reached a gap, which cuts the burst off unless it is too far away to matter. The gap's time is
      // known only if the history begins there.
      const bool is_start = is_backwards && page->start.zxid <= page->oldest_zxid;
      direction.flush();
      const bool is_far = is_backwards && direction.is_beyond(page->start.zxid - 1,
                                                              is_start ? page->oldest_time_ms : zk::end_of_history);
      burst.is_cut_off = burst.is_cut_off || (!is_far && !direction.has_ended());
      return {};
    }
    if (page->state == zk::ChangePage::State::at_end || page->next == query.from) {
      break;
    }
    if (changes_left_ <= reserve && !direction.has_ended()) {
      burst.is_cut_off = true;
      return {};
    }
    query.from = page->next;
  }
  direction.flush();
  return {};
}

}  // namespace quorate::history
