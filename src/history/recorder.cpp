#include "history/recorder.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "history/paths.hpp"

namespace quorate::history {
namespace {

std::size_t memory_of(const Block& block) {
  return sizeof(block) + block.body.size();
}

}  // namespace

Recorder::Recorder(RecorderConfig config, Zxid applied, WallTime time, const std::optional<wire::JournalSpan>& stored)
    : config_(std::move(config)), applied_(raw(applied)) {
  if (stored && stored->last >= applied_) {
    open_block_after(stored->last, stored->last_time);
  } else {
    open_block_after(applied_, raw(time));
    final_acls_.note_gap(applied_);
  }
}

void Recorder::open_block_after(std::int64_t zxid, std::int64_t time) {
  constexpr std::size_t spare_bytes = 16U << 10;
  open_.span = {.first = zxid + 1, .last = zxid, .time_before = time, .last_time = time};
  open_.has_final_acls = false;
  if (open_.body.capacity() < config_.block_bytes && !spare_bodies_.empty()) {
    open_.body = std::move(spare_bodies_.back());
    spare_bodies_.pop_back();
  }
  open_.body.clear();
  if (open_.body.capacity() > 4 * config_.block_bytes + spare_bytes) {
    open_.body.shrink_to_fit();
  }
  open_.body.reserve(config_.block_bytes + spare_bytes);
  wire::encode_journal_exclusions(open_.body, config_.excluded);
}

void Recorder::begin_entry(Zxid zxid, WallTime time) {
  ensure(raw(zxid) == applied_ + 1, "the recorder hears of every entry");
  applied_ = raw(zxid);
  entry_ = {.time = raw(time), .start = open_.body.size(), .is_stored = applied_ <= open_.span.last};
}

void Recorder::add(const tree::ZnodeChange& change) {
  append(open_.body, entry_, change);
}

[[gnu::always_inline]] inline void Recorder::append(std::string& body, Entry& entry,
                                                    const tree::ZnodeChange& change) const {
  const std::int32_t ordinal = entry.changes++;
  const auto covers = [&change](const std::string& top) { return is_within(change.path, top); };
  if (entry.is_stored || entry.is_too_large || std::ranges::any_of(config_.excluded, covers)) {
    return;
  }
  if (body.size() - entry.start + change.znode.data.size() + change.data.size() > config_.unwritten_bytes_max) {
    entry.is_too_large = true;
    return;
  }
  if (body.size() == entry.start) {
    wire::begin_journal_entry(body, applied_, entry.time, author_);
  }
  wire::encode_journal_change(body, ordinal, change);
  if (change.type == tree::ChangeType::deleted && !change.znode.acl.empty() &&
      (change.znode.aversion != 0 || change.znode.counter != 0)) {
    entry.has_final_acls = true;
  }
}

// The entry gets a block of its own. Its header is written now, while the author's views are valid.
void Recorder::defer_changes() {
  ensure(entry_.changes == 0, "an entry defers all of its changes or none");
  if (std::exchange(entry_.is_stored, true)) {
    ++stored_deferrals_;
    return;
  }
  seal();
  auto block = std::make_shared<Block>();
  block->span = {.first = applied_, .last = applied_, .time_before = open_.span.last_time, .last_time = entry_.time};
  wire::encode_journal_exclusions(block->body, config_.excluded);
  const Entry entry{.time = entry_.time, .start = block->body.size()};
  wire::begin_journal_entry(block->body, applied_, entry_.time, author_);
  held_.push_back({.block = block, .deferred = entry, .header_end = block->body.size()});
  open_block_after(applied_, entry_.time);
}

void Recorder::add_deferred(const tree::ZnodeChange& change) {
  if (stored_deferrals_ > 0) {
    return;
  }
  std::string& body = held_.front().block->body;
  if (body.size() >= config_.block_bytes) {
    body.reserve(config_.unwritten_bytes_max);  // Growing would copy megabytes in one slice. Unused pages cost nothing.
  }
  append(body, held_.front().deferred.value(), change);
}

void Recorder::end_deferred() {
  if (stored_deferrals_ > 0) {
    --stored_deferrals_;
    return;
  }
  const Held held = std::move(held_.front());
  held_.pop_front();
  const Entry& entry = held.deferred.value();
  Block& block = *held.block;
  if (entry.is_too_large || unwritten_bytes_ >= config_.unwritten_bytes_max) {
    ++overflows_;
    final_acls_.note_gap(block.span.last);
  } else {
    if (block.body.size() > held.header_end) {
      wire::end_journal_entry(block.body, entry.start);
    } else {
      block.body.resize(entry.start);  // All of its changes are excluded.
    }
    if (entry.has_final_acls) {
      final_acls_.add_block(block.body);
      block.has_final_acls = true;
    }
    unwritten_bytes_ += memory_of(block);
    keep(held.block);
  }
  for (; !held_.empty() && !held_.front().deferred; held_.pop_front()) {
    keep(held_.front().block);
  }
}

void Recorder::keep(std::shared_ptr<Block> block) {
  bytes_ += memory_of(*block);
  blocks_.push_back(std::move(block));
  ++sealed_;
}

void Recorder::drop_changes() {
  open_.body.resize(entry_.start);
  entry_.is_too_large = false;
  entry_.has_final_acls = false;
}

void Recorder::end_entry() {
  if (entry_.is_stored) {
    return;
  }
  if (entry_.is_too_large) {
    drop_changes();
    ++overflows_;
    skip_to(Zxid{applied_}, WallTime{entry_.time});
    return;
  }
  if (open_.body.size() > entry_.start) {
    wire::end_journal_entry(open_.body, entry_.start);
  }
  if (entry_.has_final_acls) {
    std::string alone;
    wire::encode_journal_exclusions(alone, {});
    final_acls_.add_block(alone.append(open_.body, entry_.start));
    open_.has_final_acls = true;
  }
  open_.span.last = applied_;
  open_.span.last_time = entry_.time;
  if (open_.body.size() >= config_.block_bytes) {
    seal();
  }
}

void Recorder::skip_to(Zxid zxid, WallTime time) {
  applied_ = raw(zxid);
  if (applied_ > open_.span.last) {
    seal();
    open_block_after(applied_, raw(time));
    final_acls_.note_gap(applied_);
  }
}

void Recorder::seal() {
  const wire::JournalSpan span = open_.span;
  if (span.last < span.first) {
    return;
  }
  if (unwritten_bytes_ >= config_.unwritten_bytes_max) {
    ++overflows_;
  } else {
    // A quiet server seals a few bytes every second, which must not each keep a whole buffer.
    const bool is_small = open_.body.size() < config_.block_bytes / 2;
    auto block = is_small ? std::make_shared<Block>(open_) : std::make_shared<Block>(std::exchange(open_, {}));
    unwritten_bytes_ += memory_of(*block);
    if (is_behind()) {
      held_.push_back({.block = std::move(block)});
    } else {
      keep(std::move(block));
    }
  }
  open_block_after(span.last, span.last_time);
}

std::vector<std::shared_ptr<const Block>> Recorder::take_blocks() {
  const auto count = static_cast<std::ptrdiff_t>(sealed_ - std::exchange(taken_, sealed_));
  return {blocks_.end() - count, blocks_.end()};
}

void Recorder::set_written(std::uint64_t blocks) {
  ensure(blocks <= taken_, "only blocks that were taken are written");
  for (; written_ < blocks; ++written_) {
    unwritten_bytes_ -= memory_of(*blocks_[blocks_.size() - unwritten_blocks()]);
  }
  while (bytes_ > config_.memory_bytes && blocks_.size() > unwritten_blocks()) {
    forget_oldest();
  }
}

void Recorder::forget_before(std::int64_t time_ms) {
  while (blocks_.size() > unwritten_blocks() && blocks_.front()->span.time_before < time_ms) {
    forget_oldest();
  }
}

void Recorder::forget_oldest() {
  constexpr std::size_t spare_bodies_max = 8;
  std::string& body = blocks_.front()->body;
  bytes_ -= memory_of(*blocks_.front());
  if (spare_bodies_.size() < spare_bodies_max && body.size() >= config_.block_bytes &&
      body.capacity() < 2 * config_.block_bytes) {
    spare_bodies_.push_back(std::move(body));
  }
  blocks_.pop_front();
}

bool Recorder::holds(const zk::ChangeQuery& query) const {
  if (query.from) {
    return query.backwards ? zxid_before(*query.from, applied_) >= oldest().first
                           : query.from->zxid >= std::min(oldest().first, applied_ + 1);
  }
  return query.time_ms >= oldest().time_before;
}

zk::ChangePage Recorder::find(const wire::ChangesRequest& request) {
  ensure(!is_behind(), "a search would take deferred changes for a gap");
  const SearchBounds bounds{
      .applied = applied_, .resumes = open_.span.last + 1, .read_bytes_max = 2 * config_.block_bytes};
  zk::ChangePage page = search(*this, request, bounds);
  // A time has led to the first block in memory, and the files have what precedes it.
  if (request.query.backwards && page.state == zk::ChangePage::State::not_kept && page.next.zxid == 0) {
    page.state = zk::ChangePage::State::more;
    page.next = page.start;
  }
  return page;
}

const wire::JournalSpan& Recorder::span_of(std::size_t block) const {
  return block < blocks_.size() ? blocks_[block]->span : open_.span;
}

std::optional<ByteView> Recorder::body_of(std::size_t block) {
  return ByteView(block < blocks_.size() ? blocks_[block]->body : open_.body);
}

}  // namespace quorate::history
