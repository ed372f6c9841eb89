#include "simulation/sim/journal/subtree_checker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>

namespace quorate::sim {
namespace {

bool has_same_content(const zk::ZnodeImage* one, const zk::ZnodeImage& other) {
  return one != nullptr && !history::has_other_data(*one, other) && !history::has_other_kind(*one, other) &&
         one->acl == other.acl;
}

}  // namespace

void SubtreeChecker::require(bool holds, RuleId rule, const std::string& path, std::string_view problem) {
  if (judges_.checks(rule) && !holds) {
    judges_.violate(rule.name(), fmt::format("an operation after zxid {} {}: {}", start_, problem, path));
  }
}

bool SubtreeChecker::is_complete(RuleId rule, bool has_succeeded) {
  return !judges_.excuses(rule, unless("failed-operation", !has_succeeded));
}

void SubtreeChecker::for_each_own_change(const Visit& visit) const {
  for (std::int64_t zxid = start_ + 1; zxid <= log_.last(); ++zxid) {
    if (sessions_.contains(log_.entry(zxid).session)) {
      for (const HistoryChecker::Change& change : log_.entry(zxid).changes) {
        visit(zxid, change.type, change.path);
      }
    }
  }
}

history::Subtree SubtreeChecker::written_within(RuleId rule, const std::string& top, std::string_view source) {
  history::Subtree written;
  for_each_own_change([&](std::int64_t zxid, zk::ChangeType type, const std::string& path) {
    const zk::ZnodeImage* image = log_.image_at(path, zxid);
    if (!history::is_within(path, top)) {
      require(type == zk::ChangeType::deleted && !source.empty() && history::is_within(path, source), rule, path,
              "has written outside its subtree");
    } else if (image == nullptr) {
      written.erase(path);
    } else if (const auto [known, is_new] = written.try_emplace(path, *image); type == zk::ChangeType::acl_changed) {
      // Copy only the ACL. The data in `image` may come from another client's write, not from this operation.
      known->second.acl = image->acl;
    } else if (type == zk::ChangeType::data_changed) {
      known->second.data = image->data;
      known->second.is_null = image->is_null;
    }
  });
  return written;
}

bool SubtreeChecker::has_ever(const std::string& path, const std::function<bool(const zk::ZnodeImage*)>& holds) const {
  return std::ranges::any_of(std::views::iota(start_, log_.last() + 1),
                             [&](std::int64_t zxid) { return holds(log_.image_at(path, zxid)); });
}

history::Subtree SubtreeChecker::lasting(const std::string& root) const {
  history::Subtree subtree = log_.subtree_at(root, start_);
  std::erase_if(subtree, [this](const auto& znode) {
    const zk::ZnodeImage* now = log_.image_at(znode.first, log_.last());
    return now == nullptr || now->czxid != znode.second.czxid;
  });
  return subtree;
}

void SubtreeChecker::check_move(const std::string& from, const std::string& to, bool has_succeeded) {
  (void)written_within("U-402", to, from);
  for_each_own_change([&](std::int64_t zxid, zk::ChangeType type, const std::string& path) {
    if (type == zk::ChangeType::deleted && history::is_within(path, from)) {
      const zk::ZnodeImage* copy = log_.image_at(history::rebased(path, from, to), zxid);
      require(has_same_content(copy, *log_.image_at(path, zxid - 1)), "U-403", path,
              "has deleted a znode without an equal copy");
    }
  });
  if (is_complete("U-402", has_succeeded)) {
    require(!lasting(from).contains(from), "U-402", from, "has not deleted its source");
  }
}

void SubtreeChecker::check_copy(const std::string& from, const std::string& to, bool has_succeeded) {
  const history::Subtree written = written_within("U-401", to);
  if (!is_complete("U-401", has_succeeded)) {
    return;
  }
  for (const auto& [path, copy] : written) {
    require(has_ever(history::rebased(path, to, from),
                     [&copy](const zk::ZnodeImage* source) { return has_same_content(source, copy); }),
            "U-401", path, "has made a copy that its source never equalled");
  }
  for (const std::string& path : std::views::keys(lasting(from))) {
    require(written.contains(history::rebased(path, from, to)), "U-401", path, "has not copied a znode");
  }
}

void SubtreeChecker::check_import(const history::Subtree& znodes, bool has_succeeded) {
  const history::Subtree written = written_within("U-301", znodes.begin()->first);
  for (const auto& [path, image] : written) {
    require(znodes.contains(path), "U-301", path, "has written a znode that is not in its input");
  }
  for (const auto& [path, wanted] : is_complete("U-301", has_succeeded) ? znodes : history::Subtree()) {
    const auto own = written.find(path);
    require(own != written.end() && has_same_content(&own->second, wanted), "U-301", path,
            "has not written a znode as its input has it");
  }
}

void SubtreeChecker::check_removal(const std::string& root, bool has_succeeded) {
  require(written_within("U-501", root).empty(), "U-501", root, "has done more than delete");
  if (is_complete("U-501", has_succeeded)) {
    require(!lasting(root).contains(root), "U-501", root, "has not deleted its root");
  }
}

void SubtreeChecker::check_acl_change(const std::string& root, const zk::Acl& acl, bool has_succeeded) {
  for_each_own_change([&](std::int64_t zxid, zk::ChangeType type, const std::string& path) {
    require(type == zk::ChangeType::acl_changed && log_.image_at(path, zxid)->acl == acl, "U-502", path,
            "has done more than set the ACL");
  });
  const history::Subtree written = written_within("U-502", root);
  for (const std::string& path :
       std::views::keys(is_complete("U-502", has_succeeded) ? lasting(root) : history::Subtree())) {
    require(written.contains(path), "U-502", path, "has left out a znode");
  }
}

void SubtreeChecker::check_undo(const history::UndoPlan& plan) {
  for_each_own_change([&](std::int64_t zxid, zk::ChangeType type, const std::string& path) {
    const std::vector<history::UndoAction>& planned = type == zk::ChangeType::deleted ? plan.removals : plan.writes;
    const auto action = std::ranges::find(planned, path, &history::UndoAction::path);
    require(action != planned.end(), "H-504", path, "has changed a znode that is not in its plan");
    const bool loses_data = type == zk::ChangeType::deleted || type == zk::ChangeType::data_changed;
    if (action != planned.end() && action->present != nullptr && loses_data) {
      const zk::ZnodeImage* lost = log_.image_at(path, zxid - 1);
      require(lost != nullptr && lost->czxid == action->present->czxid && lost->mzxid == action->present->mzxid,
              "H-504", path, "has overwritten a change that its plan has not seen");
    }
  });
}

}  // namespace quorate::sim
