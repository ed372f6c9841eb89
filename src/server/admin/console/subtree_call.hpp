#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "history/undo_steps.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

// Carries out one of the console's calls on a whole subtree, with the caller's permissions, and answers it. A change
// reads and checks all that it can before its first write. It blocks, as LocalSession does.
class SubtreeCall {
 public:
  struct Wanted {
    std::string path{};
    std::int64_t czxid = -1;  // Of `path` as the caller saw it; -1: any.
    bool with_acls = true;    // Otherwise an export has none, and a new znode gets that of its parent.
    bool is_dry_run = false;
  };

  SubtreeCall(ConsoleApi& api, ApiCall call, Wanted wanted);

  // False: the call has been refused, because it has waited until `too_late` or the server takes no changes.
  [[nodiscard]] bool open(MonoTime too_late, bool is_change);

  void export_dump();
  // These return whether they have succeeded.
  bool import_dump(std::string_view text, bool overwrites);
  bool copy(const std::string& to, bool is_move);
  // `aversion` is compared with that of the root.
  bool set_acl(const zk::Acl& acl, std::int32_t aversion, bool is_recursive);

 private:
  // These refuse the call if they return false or nullopt.
  [[nodiscard]] bool is_as_seen(const history::Subtree& subtree) const;
  [[nodiscard]] bool shows_acls(const history::Subtree& subtree) const;
  [[nodiscard]] std::optional<history::Subtree> read_destination(const std::string& root, history::Subtree& target);
  bool finish(const std::vector<history::UndoStep>& steps, JsonWriter& answer, std::string_view partly_done);
  // `steps` make the copy.
  bool finish_move(const history::Subtree& source, const std::string& to, std::vector<history::UndoStep> steps,
                   JsonWriter& answer);

  [[nodiscard]] std::vector<history::UndoStep> steps_of(const history::UndoPlan& plan);

  ConsoleApi& api_;
  const ApiCall call_;
  const Wanted wanted_;
  LocalSession session_;
  bool has_counters_ = true;
};

}  // namespace quorate::server
