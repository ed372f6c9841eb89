#include "zookeeper/history/final_acls.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "support/base/checksum.hpp"
#include "zookeeper/history/search.hpp"

namespace quorate::history {
namespace {

constexpr std::size_t final_acl_row_max = 128;
constexpr std::size_t final_acl_entry_bytes = 48;  // The memory per entry, including unused vector capacity.

std::size_t final_acl_bytes(const zk::Acl& acl) {
  constexpr std::size_t node_bytes = 96;
  std::size_t bytes = node_bytes;
  for (const zk::AclEntry& entry : acl) {
    bytes += sizeof(entry) + entry.scheme.size() + entry.id.size();
  }
  return bytes;
}

}  // namespace

bool FinalAcls::AclOrder::operator()(const zk::Acl& a, const zk::Acl& b) const {
  const auto fields = [](const zk::AclEntry& entry) { return std::tie(entry.permissions, entry.id, entry.scheme); };
  return std::ranges::lexicographical_compare(a, b, {}, fields, fields);
}

void FinalAcls::add_block(ByteView body) {
  std::vector<std::string_view> excluded;
  (void)for_each_change(body, excluded, [this](const wire::JournalEntry& entry, const wire::JournalChange& record) {
    const std::optional<zk::Change> change = wire::decode_journal_change(entry, record, false);
    if (change && !change->after && change->before &&
        (change->before->aversion != 0 || change->before->wide_counter() != 0) &&
        change->before->acl != zk::Acl{zk::AclEntry{}}) {
      add(change->path, change->before->czxid, entry.zxid, change->before->acl);
    }
    return true;
  });
}

void FinalAcls::add(std::string_view path, std::int64_t czxid, std::int64_t deleted, const zk::Acl& acl) {
  insert({keyed_hash(path, config_.hash_secret), czxid}, deleted, acl);
}

void FinalAcls::insert(const Key& key, std::int64_t deleted, const zk::Acl& acl) {
  const auto after = rows_.upper_bound(key);
  std::vector<Entry>& row = after == rows_.begin() ? rows_[Key{0, INT64_MIN}] : std::prev(after)->second;
  const auto place = std::ranges::lower_bound(row, key, {}, &Entry::key);
  if (place != row.end() && place->key == key) {
    return;
  }
  const auto [shared, is_new] = acls_.try_emplace(acl, 0);
  ++shared->second;
  row.insert(place, {.key = key, .deleted = deleted, .acl = shared});
  bytes_ += final_acl_entry_bytes + (is_new ? final_acl_bytes(acl) : 0);
  oldest_ = std::min(oldest_, deleted);
  newest_ = std::max(newest_, deleted);
  if (row.size() == final_acl_row_max) {
    const auto middle = row.begin() + final_acl_row_max / 2;
    rows_.emplace(middle->key, std::vector(middle, row.end()));
    row.erase(middle, row.end());
    row.shrink_to_fit();
  }
  if (bytes_ <= config_.bytes_max) {
    return;
  }
  // A sweep visits every entry, so free a quarter of the limit at once to keep sweeps rare.
  while (bytes_ > config_.bytes_max / 4 * 3) {
    oldest_ += (newest_ - oldest_) / 4 + 1;
    sweep(oldest_, rows_.size());
  }
}

void FinalAcls::merge(FinalAcls other) {
  for (const auto& [lowest, row] : rows_) {
    for (const Entry& entry : row) {
      other.insert(entry.key, entry.deleted, entry.acl->first);
    }
  }
  other.note_gap(unknown_through_);
  *this = std::move(other);
}

void FinalAcls::forget_before(std::int64_t zxid) {
  constexpr std::size_t rows_a_call = 1024;
  if (zxid > oldest_) {
    sweep(zxid, std::min(rows_a_call, rows_.size()));
  }
}

void FinalAcls::sweep(std::int64_t zxid, std::size_t rows) {
  const auto forget = [&](const Entry& entry) {
    if (entry.deleted >= zxid) {
      return false;
    }
    // The znode's changes may still be served from memory, so record that its last ACL is now unknown.
    note_gap(entry.deleted);
    bytes_ -= final_acl_entry_bytes;
    if (--entry.acl->second == 0) {
      bytes_ -= final_acl_bytes(entry.acl->first);
      acls_.erase(entry.acl);
    }
    return true;
  };
  for (auto row = rows_.upper_bound(swept_until_); rows > 0; --rows) {
    row = row == rows_.end() ? rows_.begin() : row;
    swept_until_ = row->first;
    if (std::erase_if(row->second, forget) > 0 && 2 * row->second.size() < row->second.capacity()) {
      row->second.shrink_to_fit();
    }
    row = row->second.empty() ? rows_.erase(row) : std::next(row);
  }
}

void FinalAcls::note_gap(std::int64_t through) {
  unknown_through_ = std::max(unknown_through_, through);
}

const FinalAcls::Entry* FinalAcls::newest_up_to(const Key& key) const {
  // After a sweep, the vector that `key` maps to may hold only higher keys. In that case, try the previous vector.
  for (auto after = rows_.upper_bound(key); after != rows_.begin(); --after) {
    const std::vector<Entry>& row = std::prev(after)->second;
    if (const auto later = std::ranges::upper_bound(row, key, {}, &Entry::key); later != row.begin()) {
      return std::prev(later)->key.first == key.first ? &*std::prev(later) : nullptr;
    }
  }
  return nullptr;
}

const zk::Acl* FinalAcls::find(std::string_view path, std::int64_t czxid) const {
  const Entry* entry = newest_up_to({keyed_hash(path, config_.hash_secret), czxid});
  return entry != nullptr && entry->key.second == czxid ? &entry->acl->first : nullptr;
}

const zk::Acl* FinalAcls::find_at(std::string_view path, std::int64_t zxid) const {
  const Entry* entry = newest_up_to({keyed_hash(path, config_.hash_secret), zxid});
  return entry != nullptr && entry->deleted >= zxid ? &entry->acl->first : nullptr;
}

}  // namespace quorate::history
