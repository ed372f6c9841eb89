// The methods of Disk that inject damage and inspect the disk's contents.

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/kernel/disk.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {

void Disk::fail_reads(const std::string& path, std::uint64_t offset, std::uint64_t end) {
  Bytes& bytes = at(names_.at(path));
  bytes.unreadable_from = offset;
  bytes.unreadable_end = end;
}

Disk Disk::durable_copy() const {
  Disk copy = *this;
  copy.lose_power([] { return Fate::lost; });
  copy.capacity_ = UINT64_MAX;
  copy.is_read_only_ = copy.is_failing_ = false;
  copy.fail_no_more();
  copy.passing_.reset();
  return copy;
}

void Disk::copy_files() {
  for (auto& [path, content] : names_) {
    content = make(Bytes{at(content)});
  }
  durable_names_ = names_;
  changes_.clear();
  restart();
}

void Disk::copy_files_over(const Disk& old) {
  copy_files();
  for (auto& [path, content] : names_) {
    const auto former = old.names_.find(path);
    if (former != old.names_.end() && !contents_[std::to_underlying(former->second)]) {
      std::swap(contents_[std::to_underlying(former->second)], contents_[std::to_underlying(content)]);
      content = former->second;
    }
  }
  durable_names_ = names_;
}

void Disk::cut_off(const std::string& path, std::uint64_t size) {
  Bytes& bytes = at(names_.at(path));
  for (Image* copy : {&bytes.cache, &bytes.durable}) {
    copy->resize(std::min<std::size_t>(copy->size(), size));
  }
  bytes.dirty.clear();
}

void Disk::erase(const std::string& path) {
  const Content content = names_.at(path);
  names_.erase(path);
  const auto is_gone = [&](const std::string& name, Content named) {
    return named == content && (!holds(name) || names_.at(name) != content);  // Other hard links to the file stay.
  };
  std::erase_if(durable_names_, [&](const auto& name) { return is_gone(name.first, name.second); });
  std::erase_if(changes_,
                [&](const NameChange& change) { return !change.to.empty() && is_gone(change.to, change.content); });
}

void Disk::plant(const std::string& path, ByteView bytes, const std::string& same_as) {
  Bytes planted;
  planted.cache.resize(bytes.size());
  planted.cache.write(0, bytes);
  planted.soil(0, bytes.size());
  change_names({.from = {}, .to = path, .content = same_as.empty() ? make(std::move(planted)) : names_.at(same_as)});
}

Result<void> Disk::begin_call(std::string_view path) {
  if (!passing_) {
    return {};
  }
  const bool is_due = passing_->call == 1;
  if (passing_->call > 0) {
    --passing_->call;
  }
  if (is_due ||
      std::ranges::any_of(passing_->endings, [path](const std::string& end) { return path.ends_with(end); })) {
    return failure(passing_->code, fmt::format("a passing error of the simulated disk {}", path));
  }
  return {};
}

void Disk::exchange(const std::string& one, const std::string& other) {
  const auto traded = [&](const std::string& path) {
    const std::string top = path.substr(0, path.find('/'));
    return (top == one ? other : top == other ? one : top) + path.substr(top.size());
  };
  for (Names* names : {&names_, &durable_names_}) {
    for (const auto& [path, content] : std::exchange(*names, {})) {
      names->emplace(traded(path), content);
    }
  }
  for (NameChange& change : changes_) {
    change = {.from = traded(change.from), .to = traded(change.to), .content = change.content};
  }
}

void Disk::erase_all(const std::string& directory) {
  const auto is_inside = [&directory](const std::string& path) { return (path + "/").starts_with(directory + "/"); };
  for (Names* names : {&names_, &durable_names_}) {
    std::erase_if(*names, [&](const auto& name) { return is_inside(name.first); });
  }
  std::erase_if(changes_, [&](const NameChange& change) { return is_inside(change.from) || is_inside(change.to); });
}

void Disk::mend_sectors() {
  for (const auto& name : names_) {
    at(name.second).unreadable_from = UINT64_MAX;
  }
}

void Disk::fail(const std::string& path, Access access) {
  at(names_.at(path)).failing = access;
}

void Disk::corrupt(const std::string& path, std::uint64_t offset, std::uint8_t mask) {
  Bytes& bytes = at(names_.at(path));
  ensure(offset < bytes.cache.size(), "the byte to corrupt lies inside the file");
  for (Image* copy : {&bytes.cache, &bytes.durable}) {
    if (offset < copy->size()) {
      char byte = 0;
      (void)copy->read(offset, {&byte, 1});
      byte = static_cast<char>(static_cast<std::uint8_t>(byte) ^ mask);
      copy->write(offset, ByteView(&byte, 1));
    }
  }
}

void Disk::overwrite(const std::string& path, std::uint64_t offset, ByteView from) {
  Bytes& bytes = at(names_.at(path));
  for (Image* copy : {&bytes.cache, &bytes.durable}) {
    copy->resize(std::max<std::size_t>(copy->size(), offset + from.size()));
    copy->write(offset, from);
  }
}

std::string Disk::contents(const std::string& path) const {
  return at(names_.at(path)).cache.bytes();
}

void Disk::replace() {
  const StrikesByOperation strikes = strikes_;
  *this = Disk();
  strikes_ = strikes;
}

}  // namespace quorate::sim
