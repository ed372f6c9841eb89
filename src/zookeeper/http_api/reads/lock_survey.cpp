#include "zookeeper/http_api/reads/lock_survey.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

namespace quorate::http_api {
namespace {

// The text that a client library puts before the sequence number in a contender's name.
struct ContenderMark {
  std::string_view ending;
  std::string_view library;
  std::string_view kind;
};
constexpr auto contender_marks =
    std::to_array<ContenderMark>({{wire::lock_mark, "kazoo", "lock"},
                                  {wire::reader_mark, "kazoo", "read_write_lock"},
                                  {wire::curator_writer_mark, "curator", "read_write_lock"},
                                  {"__READ__", "curator", "read_write_lock"},
                                  {"lock-", "curator", "lock"},
                                  {"latch-", "curator", "election"},
                                  {"lease-", "curator", "semaphore"}});

const ContenderMark* mark_of(std::string_view name) {
  if (!wire::sequence_number(name)) {
    return nullptr;
  }
  name.remove_suffix(wire::sequence_digits);
  const auto* const found =
      std::ranges::find_if(contender_marks, [name](const ContenderMark& mark) { return name.ends_with(mark.ending); });
  return found == contender_marks.end() ? nullptr : found;
}

// A contender for the semaphore P takes the lock P/locks, adds a lease to P/leases, and keeps the lock until a slot is
// free. So every lease is granted, except one that the current holder of P/locks created after it queued for that lock.
void join_semaphore(LockState& leases, LockState& waiters) {
  std::ranges::for_each(waiters.contenders, [](LockContender& each) { each.holds = false; });
  if (!waiters.contenders.empty()) {
    const tree::Stat head = waiters.contenders.front().stat.value_or(tree::Stat{});
    leases.total -= std::erase_if(leases.contenders, [&head](const LockContender& lease) {
      return lease.stat && lease.stat->ephemeral_owner == head.ephemeral_owner && lease.stat->czxid > head.czxid;
    });
  }
  leases.total += std::exchange(waiters.total, 0);
  std::ranges::move(waiters.contenders, std::back_inserter(leases.contenders));
}

}  // namespace

// Reads the children of one lock, and keeps those with the lowest sequence numbers.
class LockSurvey::Line final : public TreeWalk {
 public:
  Line(std::string path, Caller caller, std::size_t limit)
      : TreeWalk(std::move(path), std::move(caller)), limit_(limit) {}

  [[nodiscard]] std::size_t znodes() const { return znodes_; }

  [[nodiscard]] LockState state(const tree::Tree& tree) const {
    LockState lock{.path = root(), .kind = kind_, .total = znodes_ - companions_};
    std::vector<std::string> names;
    std::ranges::transform(first_, std::back_inserter(names), &Place::second);
    bool are_all_shared = true;
    for (const wire::LineEntry& entry : wire::parse_line(std::move(names))) {
      if (entry.is_companion || lock.contenders.size() == limit_) {
        continue;
      }
      const ContenderMark* mark = mark_of(entry.name);
      LockContender contender{.path = child_path(root(), entry.name),
                              .library = entry.name.starts_with("q_") ? "quorate"
                                         : mark != nullptr            ? mark->library
                                                                      : "other",
                              .is_shared = entry.is_reader || kind_ == "semaphore"};
      const std::optional<tree::ZnodeView> znode = tree.find(contender.path);
      if (!znode) {
        continue;
      }
      are_all_shared = are_all_shared && contender.is_shared;
      // A persistent znode blocks the queue like any contender, but nobody holds the lock through it.
      contender.holds = znode->stat.ephemeral_owner != 0 && (lock.contenders.empty() || are_all_shared);
      if (may_read(tree, contender.path, znode->acl)) {
        contender.stat = znode->stat;
        contender.identifier = znode->data.substr(0, identifier_bytes_max);
      }
      lock.contenders.push_back(std::move(contender));
    }
    lock.total = lock.contenders.size() < limit_ ? lock.contenders.size() : std::max(lock.total, limit_);
    return lock;
  }

 private:
  using Place = std::pair<std::int64_t, std::string>;
  // The most znodes that Quorate's lock recipe creates for one contender.
  static constexpr std::size_t znodes_a_contender = 3;

  Next visit(const tree::Tree& /*tree*/, std::string_view parent, const tree::ChildView& child,
             SliceTimer& /*timer*/) override {
    const std::optional<std::int64_t> number = wire::sequence_number(child.name);
    if (!number || parent.size() + child.name.size() > path_bytes_max) {
      return Next::sibling;
    }
    ++znodes_;
    // A contender should count once. Each name with the prefix q_ accounts for one extra znode: either itself, or its
    // companion without the prefix.
    companions_ += child.name.starts_with("q_") ? 1U : 0U;
    if (const ContenderMark* mark = mark_of(child.name); mark != nullptr && kind_ == "lock") {
      kind_ = mark->kind;
    }
    const std::size_t kept_max = limit_ * znodes_a_contender;
    if (first_.size() < kept_max || *number < first_.rbegin()->first) {
      first_.emplace(*number, child.name);
    }
    if (first_.size() > kept_max) {
      first_.erase(std::prev(first_.end()));
    }
    return znodes_ < ephemerals_max ? Next::sibling : Next::stop;
  }

  void forget() override {
    first_.clear();
    znodes_ = 0;
    companions_ = 0;
  }

  const std::size_t limit_;
  std::set<Place> first_;
  std::size_t znodes_ = 0;
  std::size_t companions_ = 0;
  std::string_view kind_ = "lock";
};

LockSurvey::LockSurvey(std::string path, Caller caller, std::size_t limit, bool is_exact)
    : path_(std::move(path)), caller_(std::move(caller)), limit_(limit), is_discovering_(!is_exact) {
  if (is_exact) {
    unread_ = {path_, child_path(path_, "leases"), child_path(path_, "locks")};
  }
}

LockSurvey::~LockSurvey() = default;

bool LockSurvey::advance(const tree::Tree& tree, SliceTimer& timer) {
  is_discovering_ = is_discovering_ && discover(tree, timer);
  while (!is_discovering_ && !unread_.empty() && !timer.is_over()) {
    if (!line_) {
      line_ = std::make_unique<Line>(*unread_.begin(), caller_, limit_);
    }
    if (line_->advance(tree, timer)) {
      break;
    }
    if (line_->status() == tree::Status::ok) {
      locks_.push_back(line_->state(tree));
      listed_ += locks_.back().contenders.size();
      timer.spend(locks_.back().contenders.size() * path_bytes_max);
      is_complete_ = is_complete_ && line_->is_complete();
    }
    examined_ += line_->znodes();
    line_.reset();
    unread_.erase(unread_.begin());
    if (listed_ >= contenders_max && !unread_.empty()) {
      unread_.clear();
      is_complete_ = false;
    }
  }
  return is_discovering_ || !unread_.empty();
}

// Returns true if sessions remain to be examined.
bool LockSurvey::discover(const tree::Tree& tree, SliceTimer& timer) {
  const tree::SessionTable& sessions = tree.sessions();
  while (timer.spend(0)) {
    const tree::Session* session = last_session_ ? sessions.find_after(*last_session_) : sessions.find_first();
    if (session == nullptr || ++examined_ > ephemerals_max) {
      is_complete_ = is_complete_ && session == nullptr;
      return false;
    }
    last_session_ = session->id;
    std::size_t bytes = 0;
    tree.for_each_ephemeral(session->id, [&](std::string_view path) {
      ++examined_;
      consider(tree, path, timer);
      bytes += std::max<std::size_t>(path.size(), 64);
      is_complete_ = is_complete_ && bytes < session_bytes_max;
      return bytes < session_bytes_max;
    });
  }
  return true;
}

void LockSurvey::consider(const tree::Tree& tree, std::string_view path, SliceTimer& timer) {
  timer.spend(path.size());
  const std::string_view parent = tree::parent_of(path);
  const bool is_below = path_ == "/" || (path.starts_with(path_) && path.substr(path_.size()).starts_with('/'));
  if (!is_below || path.size() > path_bytes_max || mark_of(tree::name_of(path)) == nullptr ||
      unread_.contains(parent)) {
    return;
  }
  if (unread_.size() >= locks_max && parent > *unread_.rbegin()) {
    is_complete_ = false;
    return;
  }
  // The caller learns only of paths that it could have found by listing. A grant is needed only for the lock.
  const std::vector<tree::Identity> credentials = caller_.credentials();
  for (std::string_view above = parent;; above = tree::parent_of(above)) {
    const std::optional<tree::ZnodeView> znode = tree.find(above);
    if (!znode || !may_use(tree, credentials, parent, znode->acl, tree::permission::read)) {
      return;
    }
    if (above == path_) {
      break;
    }
  }
  unread_.emplace(parent);
  if (unread_.size() > locks_max) {
    unread_.erase(std::prev(unread_.end()));
    is_complete_ = false;
  }
}

std::vector<LockState> LockSurvey::take_locks() {
  for (LockState& lock : locks_) {
    if (lock.kind != "semaphore" || tree::name_of(lock.path) != "leases") {
      continue;
    }
    lock.path = std::string(tree::parent_of(lock.path));
    const auto waiters = std::ranges::find(locks_, child_path(lock.path, "locks"), &LockState::path);
    if (waiters != locks_.end()) {
      join_semaphore(lock, *waiters);
    }
  }
  std::erase_if(locks_, [](const LockState& lock) { return lock.total == 0; });
  std::ranges::sort(locks_, {}, &LockState::path);
  return std::move(locks_);
}

}  // namespace quorate::http_api
