#include "history/final_acls.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

#include "history/search.hpp"

namespace quorate::history {

void FinalAcls::add_block(ByteView body) {
  std::vector<std::string_view> excluded;
  (void)for_each_change(body, excluded, [this](const wire::JournalEntry& entry, const wire::JournalChange& record) {
    std::optional<zk::Change> change = wire::decode_journal_change(entry, record, false);
    if (change && !change->after && change->before && (change->before->aversion != 0 || change->before->counter != 0) &&
        change->before->acl != zk::Acl{zk::AclEntry{}}) {
      add(change->path, change->before->czxid, entry.zxid, std::move(change->before->acl));
    }
    return true;
  });
}

void FinalAcls::add(std::string_view path, std::int64_t czxid, std::int64_t deleted, zk::Acl acl) {
  constexpr std::size_t bytes_max = 32U << 20;
  constexpr std::size_t entry_bytes = 200;
  Key key(path, czxid);
  if (entries_.contains(key)) {
    return;
  }
  std::size_t bytes = entry_bytes + 2 * path.size();
  if (!newest_acl_ || *newest_acl_ != acl) {
    for (const zk::AclEntry& entry : acl) {
      bytes += sizeof(entry) + entry.scheme.size() + entry.id.size();
    }
    newest_acl_ = std::make_shared<const zk::Acl>(std::move(acl));
  }
  entries_.emplace(key, Entry{.acl = newest_acl_, .deleted = deleted, .bytes = bytes});
  by_deletion_.emplace(deleted, std::move(key));
  for (bytes_ += bytes; bytes_ > bytes_max; forget_oldest()) {
    note_gap(by_deletion_.begin()->first);
  }
}

void FinalAcls::merge(const FinalAcls& other) {
  for (const auto& [deleted, key] : other.by_deletion_) {
    add(key.first, key.second, deleted, *other.entries_.at(key).acl);
  }
  note_gap(other.unknown_through_);
}

void FinalAcls::forget_before(std::int64_t zxid) {
  while (!by_deletion_.empty() && by_deletion_.begin()->first < zxid) {
    note_gap(by_deletion_.begin()->first);  // Its changes may still be in memory, although the files have lost them.
    forget_oldest();
  }
}

void FinalAcls::forget_oldest() {
  bytes_ -= entries_.extract(by_deletion_.begin()->second).mapped().bytes;
  by_deletion_.erase(by_deletion_.begin());
}

void FinalAcls::note_gap(std::int64_t through) {
  unknown_through_ = std::max(unknown_through_, through);
}

const zk::Acl* FinalAcls::find(std::string_view path, std::int64_t czxid) const {
  const auto found = entries_.empty() ? entries_.end() : entries_.find(Key(path, czxid));
  return found == entries_.end() ? nullptr : found->second.acl.get();
}

const zk::Acl* FinalAcls::find_at(std::string_view path, std::int64_t zxid) const {
  const auto after = entries_.empty() ? entries_.end() : entries_.upper_bound(Key(path, zxid));
  if (after == entries_.begin()) {
    return nullptr;
  }
  const auto& [key, entry] = *std::prev(after);
  return key.first == path && entry.deleted >= zxid ? entry.acl.get() : nullptr;
}

}  // namespace quorate::history
