#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

namespace quorate::history::testing {

// A tree of znodes with a journal, as the model of the undo's property test (H-705). It uses only the public types, so
// that it shares no assumption with the code that it checks.
class ModelServer {
 public:
  struct Znode {
    std::string data{};
    int acl = 0;
    zk::ZnodeKind kind = zk::ZnodeKind::persistent;

    friend bool operator==(const Znode&, const Znode&) = default;
  };
  using State = std::optional<Znode>;
  using Tree = std::map<std::string, Znode>;
  struct Write {
    std::string path{};
    State state{};
  };
  // The session id that stands for the server's deletion of empty containers.
  static constexpr std::int64_t reaper = 0;

  [[nodiscard]] static bool below(const std::string& path, const std::string& top) {
    return top == "/" || (path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/'));
  }
  [[nodiscard]] static std::string parent(const std::string& path) { return path.substr(0, path.rfind('/')); }
  [[nodiscard]] static State state_of(const zk::ZnodeImage* image) {
    return image == nullptr ? State() : Znode{image->data, std::stoi(image->acl.at(0).id), image->kind};
  }
  [[nodiscard]] static State state_of(const std::optional<zk::ZnodeImage>& image) {
    return state_of(image ? &*image : nullptr);
  }

  [[nodiscard]] State get(const std::string& path) const {
    const auto found = images_.find(path);
    return state_of(found == images_.end() ? nullptr : &found->second);
  }
  // Returns the paths at and below `top`, parents first.
  [[nodiscard]] std::vector<std::string> subtree(const std::string& top) const {
    std::vector<std::string> paths;
    for (auto at = images_.lower_bound(top); at != images_.end() && below(at->first, top); ++at) {
      paths.push_back(at->first);
    }
    return paths;
  }
  [[nodiscard]] Tree tree_at(std::int64_t then) const {
    Tree tree;
    for (const zk::Change& change : journal) {
      if (change.position.zxid <= then && change.after) {
        tree[change.path] = *state_of(change.after);
      } else if (change.position.zxid <= then) {
        tree.erase(change.path);
      }
    }
    return tree;
  }

  // Applies the writes as one transaction. Stops and returns false at the first write that ZooKeeper would refuse.
  bool request(std::int64_t session, const std::vector<Write>& writes) {
    ++zxid;
    ++time_ms;
    std::int32_t ordinal = 0;
    return std::ranges::all_of(writes, [&](const Write& write) { return apply(session, write, ordinal++); });
  }

  void reap() {
    std::vector<std::string> empty;
    for (const auto& [path, image] : images_) {
      if (image.kind == zk::ZnodeKind::container && image.counter > 0 && subtree(path).size() == 1) {
        empty.push_back(path);
      }
    }
    for (const std::string& path : empty) {
      request(reaper, {{.path = path}});
    }
  }

  [[nodiscard]] zk::ChangePage page(const std::string& path, const zk::ChangeQuery& query) const {
    ++requests;
    const auto later = std::ranges::upper_bound(journal, query.time_ms, {}, &zk::Change::time_ms);
    zk::ChangePage found{
        .start = query.from.value_or(later == journal.end() ? zk::Position{zxid + 1} : later->position),
        .next = {query.backwards ? kept_from : zxid + 1}};
    if (kept_from > 1 && (query.backwards ? found.start <= zk::Position{kept_from} : found.start.zxid < kept_from)) {
      found.state = zk::ChangePage::State::not_kept;
      found.next = {query.backwards ? 0 : kept_from};
      return found;
    }
    found.is_incomplete = is_excluded && (below(path, hidden) || (query.recursive && below(hidden, path)));
    found.has_all_unseen = has_tokens && !query.only_tokens.empty();
    auto at = std::ranges::lower_bound(journal, found.start, {}, &zk::Change::position);
    const auto oldest = std::ranges::lower_bound(journal, zk::Position{kept_from}, {}, &zk::Change::position);
    for (std::size_t count = 0; query.max_bytes > 0 && at != (query.backwards ? oldest : journal.end());) {
      const zk::Change& change = query.backwards ? *--at : *at++;
      ++changes_read;
      if (add(found, change, path, query) && ++count == (query.max_bytes == 1 ? 1 : page_changes)) {
        found.state = zk::ChangePage::State::more;
        found.next = {change.position.zxid, change.position.ordinal + (query.backwards ? 0 : 1)};
        break;
      }
    }
    return found;
  }
  // The journal, for the message of a failed test.
  [[nodiscard]] std::string text() const {
    std::string all;
    for (const zk::Change& each : journal) {
      all += "\n" + std::to_string(each.position.zxid) + " by " + std::to_string(each.author->session_id) + ": " +
             std::string(zk::name_of(each.type)) + " " + each.path + (each.after ? " " + each.after->data : "");
    }
    return all;
  }
  [[nodiscard]] static std::uint64_t token_of(std::int64_t session) { return ~static_cast<std::uint64_t>(session); }
  [[nodiscard]] bool is_hidden(const std::string& path) const { return !hidden.empty() && below(path, hidden); }

  std::vector<zk::Change> journal;
  std::int64_t zxid = 0;
  std::int64_t time_ms = 0;
  bool is_admin = true;  // Whether pages show the authors of changes.
  std::size_t page_changes = 5;
  bool has_tokens = true;  // Whether pages name sessions by tokens.
  std::string hidden;      // A subtree that an ACL hides or, with `is_excluded`, history.exclude.
  bool is_excluded = false;
  std::int64_t kept_from = 1;
  mutable std::size_t requests = 0;
  mutable std::size_t changes_read = 0;

 private:
  // Returns whether the change counts towards the size of the page.
  bool add(zk::ChangePage& found, const zk::Change& change, const std::string& path,
           const zk::ChangeQuery& query) const {
    const std::uint64_t token = has_tokens && query.with_tokens ? token_of(change.author->session_id) : 0;
    const bool is_by_session = found.has_all_unseen;
    const bool is_at_path = query.recursive ? below(change.path, path) : change.path == path;
    if ((is_by_session ? std::ranges::count(query.only_tokens, token) == 0 : !is_at_path) ||
        (token != 0 && query.only_deletes && change.after)) {
      return false;
    }
    if (is_at_path && !is_hidden(change.path)) {
      found.changes.emplace_back(shown(change, query.with_data)).session_token = token;
      return true;
    }
    found.is_incomplete = found.is_incomplete || is_at_path;
    const bool is_recorded = !is_excluded || !is_hidden(change.path) || !change.after;
    if (is_by_session && is_recorded &&
        (change.after ? change.after : change.before)->kind != zk::ZnodeKind::ephemeral) {
      found.unseen.push_back({change.position, change.time_ms, token, !change.after});
    }
    return true;
  }

  [[nodiscard]] zk::Change shown(zk::Change change, bool with_data) const {
    for (std::optional<zk::ZnodeImage>* side : {&change.before, &change.after}) {
      if (*side && !with_data) {
        (*side)->data.clear();
        (*side)->has_data = false;
      }
    }
    if (!is_admin) {
      change.author.reset();
    }
    return change;
  }

  bool apply(std::int64_t session, const Write& write, std::int32_t ordinal) {
    const State old = get(write.path);
    const auto above = images_.find(parent(write.path));
    const bool has_parent =
        above == images_.end() ? parent(write.path).empty() : above->second.kind != zk::ZnodeKind::ephemeral;
    if (write.state ? !has_parent : subtree(write.path).size() != 1) {
      return false;
    }
    zk::Change change{.position = {zxid, ordinal},
                      .time_ms = time_ms,
                      .path = write.path,
                      .author = zk::Author{.session_id = session}};
    change.cause = session == reaper ? zk::ChangeCause::cleanup : zk::ChangeCause::request;
    zk::ZnodeImage& image = images_[write.path];
    change.before = old ? std::optional(image) : std::nullopt;
    if (!write.state) {
      change.type = zk::ChangeType::deleted;
      images_.erase(write.path);
      journal.push_back(change);
      return true;
    }
    if (!old) {
      image = {
          .has_data = true, .granted = zk::permission::all, .kind = write.state->kind, .czxid = zxid, .mzxid = zxid};
      change.parent_counter = above == images_.end() ? 0 : ++above->second.counter;
    } else if (old->acl != write.state->acl) {
      change.type = zk::ChangeType::acl_changed;
      ++image.aversion;
    } else {
      change.type = zk::ChangeType::data_changed;
      image.mzxid = zxid;
      ++image.version;
    }
    image.data = write.state->data;
    image.data_length = static_cast<std::int32_t>(image.data.size());
    image.acl = {{.scheme = "sasl", .id = std::to_string(write.state->acl)}};
    change.after = image;
    journal.push_back(change);
    return true;
  }

  // The znodes by path. Names have only letters and digits, so the paths of a subtree are adjacent in this map.
  std::map<std::string, zk::ZnodeImage> images_;
};

}  // namespace quorate::history::testing
