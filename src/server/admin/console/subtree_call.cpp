#include "server/admin/console/subtree_call.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <memory>
#include <ranges>
#include <span>
#include <utility>

#include "base/excerpt.hpp"
#include "base/text.hpp"
#include "dump/dump_format.hpp"
#include "dump/notation.hpp"
#include "history/tree_images.hpp"
#include "net/clock.hpp"
#include "server/admin/console/move_remover.hpp"
#include "server/admin/console/step_writer.hpp"
#include "server/admin/console/subtree_reader.hpp"
#include "server/admin/console/znode_json.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {
namespace {

using history::Subtree;
using history::UndoStep;

// Each connection to the admin port may hold one export that its client does not read.
constexpr std::size_t export_bytes_max = 8U << 20;

// The path that has the same place below `to` as `path` has below `from`.
std::string rebased(std::string_view path, std::string_view from, const std::string& to) {
  return path == from ? to : child_path(to, path.substr(from == "/" ? 1 : from.size() + 1));
}

bool is_ephemeral_image(const Subtree::value_type& znode) {
  return znode.second.kind == zk::ZnodeKind::ephemeral;
}

// The writes that make the znodes of `target` out of those that are `present`. The plan views both.
history::UndoPlan plan_writes(const Subtree& target, const Subtree& present) {
  history::UndoPlan plan;
  std::map<std::string_view, std::size_t> positions;
  for (const auto& [path, image] : target) {
    const auto found = present.find(path);
    history::UndoAction action{.path = path, .target = &image, .counter = image.counter};
    if (found != present.end()) {
      action.present = &found->second;
      action.sets_data = action.present->data != image.data;
      action.sets_acl = action.present->acl != image.acl;
      action.counter = (action.present->granted & zk::permission::admin) == 0 ? 0 : image.counter;
    } else if (const auto parent = positions.find(tree::parent_of(path)); parent != positions.end()) {
      ++plan.writes[parent->second].children_created;
      plan.writes[parent->second].has_sequential_child |= history::looks_sequential(path);
    }
    positions.emplace(path, plan.writes.size());
    plan.writes.push_back(action);
  }
  return plan;
}

zk::Result<Subtree> images_of_dump(std::string_view text, const std::string& root, std::size_t& ephemerals) {
  constexpr std::size_t piece_bytes = 64U << 10;
  zk::Result<std::vector<dump::DumpedZnode>> dumped = dump::parse_dump([&text]() -> Result<std::string> {
    const std::string_view piece = text.substr(0, piece_bytes);
    text.remove_prefix(piece.size());
    return std::string(piece);
  });
  if (!dumped) {
    return std::unexpected(dumped.error());
  }
  dump::derive_counters(*dumped);
  ephemerals = std::erase_if(*dumped, [](const dump::DumpedZnode& znode) { return znode.is_ephemeral; });
  Subtree images;
  std::size_t path_bytes = 0;
  for (dump::DumpedZnode& znode : *dumped) {
    const std::string path = rebased(znode.path, "/", root);
    path_bytes += path.size();
    if (images.size() == SubtreeReader::znodes_max || path_bytes > SubtreeReader::bytes_max) {
      return zk::error(zk::Code::bad_arguments, "it has more than 50,000 znodes or 16 MiB of paths; use quorate load");
    }
    const zk::ZnodeKind kind = znode.ttl_ms > 0 ? zk::ZnodeKind::ttl : zk::ZnodeKind::persistent;
    images[path] = {.data = std::move(znode.data),
                    .is_null = znode.is_null,
                    .acl = std::move(znode.acl),
                    .kind = znode.is_container ? zk::ZnodeKind::container : kind,
                    .ttl_ms = znode.ttl_ms,
                    .counter = znode.counter};
  }
  return images;
}

// Empty if all its digest entries have hashes.
std::string first_password_in(const Subtree& images) {
  for (const auto& [path, image] : images) {
    if (std::ranges::any_of(image.acl, [](const zk::AclEntry& entry) { return !dump::check_digest_id(entry); })) {
      return path;
    }
  }
  return {};
}

// A move is atomic if its creates and deletes fit into one multi. False: they do not, and `steps` is unchanged.
bool append_deletes(std::vector<UndoStep>& steps, const std::vector<UndoStep>& deletes, std::size_t frame_bytes_max) {
  if (steps.size() != 1 || deletes.size() != 1) {
    return false;
  }
  UndoStep both = steps.front();
  std::ranges::copy(deletes.front().operations, std::back_inserter(both.operations));
  if (!fits_into_frame(both, frame_bytes_max)) {
    return false;
  }
  steps.front() = std::move(both);
  return true;
}

}  // namespace

SubtreeCall::SubtreeCall(ConsoleApi& api, ApiCall call, Wanted wanted)
    : api_(api), call_(std::move(call)), wanted_(std::move(wanted)), session_(api.router().loop()) {}

// A new session has been through the log, so this server then has all that was acknowledged before.
bool SubtreeCall::open(MonoTime too_late, bool is_change) {
  const bool is_open = net::monotonic_now() < too_late && (!is_change || session_.open(call_.caller()));
  if (!is_open) {
    call_.fail(503, "Unavailable", "This server cannot do that now: it has no quorum, is degraded, or is busy.");
  }
  return is_open;
}

bool SubtreeCall::is_as_seen(const Subtree& subtree) const {
  const auto root = subtree.find(wanted_.path);
  if (root == subtree.end()) {
    fail_with(call_, tree::Status::no_node, wanted_.path);
    return false;
  }
  if (wanted_.czxid >= 0 && root->second.czxid != wanted_.czxid) {
    call_.fail(409, "Recreated", fmt::format("{} was deleted and created again since you read it.", wanted_.path));
    return false;
  }
  return true;
}

bool SubtreeCall::shows_acls(const Subtree& subtree) const {
  const auto hidden = std::ranges::find_if(subtree, has_hidden_acl, &Subtree::value_type::second);
  if (wanted_.with_acls && hidden != subtree.end()) {
    call_.fail(
        403, "NoAuth",
        fmt::format("Reading the whole ACL of {} needs the admin permission. Leave the ACLs out, or use another login.",
                    hidden->first));
    return false;
  }
  return true;
}

void SubtreeCall::export_dump() {
  std::optional<Subtree> subtree = SubtreeReader(session_, call_, SubtreeReader::Need::read).read_subtree(wanted_.path);
  if (!subtree || !shows_acls(*subtree)) {
    return;
  }
  std::map<std::string_view, std::int32_t> children;
  for (const std::string& path : std::views::keys(*subtree) | std::views::drop(1)) {
    ++children[tree::parent_of(path)];
  }
  std::string text(dump::dump_header);
  for (auto& [path, image] : *subtree) {
    text += path == wanted_.path ? "\n" : ",\n";
    text += dump::dump_record({.path = rebased(path, wanted_.path, "/"),
                               .data = std::move(image.data),
                               .is_null = image.is_null,
                               .acl = wanted_.with_acls ? image.acl : zk::Acl{},
                               .is_ephemeral = image.kind == zk::ZnodeKind::ephemeral,
                               .is_container = image.kind == zk::ZnodeKind::container,
                               .ttl_ms = image.ttl_ms,
                               .counter = image.counter > children[path] ? image.counter : 0});
    if (text.size() > export_bytes_max) {
      call_.fail(413, "TooLarge", "The export would have more than 8 MiB. Use quorate dump.");
      return;
    }
  }
  call_.reply(fmt::format("{}\n{}\n", text, dump::dump_trailer));
}

// Reads what exists of `target`, and completes the ACLs in `target`.
std::optional<Subtree> SubtreeCall::read_destination(const std::string& root, Subtree& target) {
  if (history::is_within(root, "/zookeeper") || target.contains("/zookeeper")) {
    call_.fail(400, "BadArguments", "/zookeeper belongs to the servers.");
    return std::nullopt;
  }
  const auto keys = std::views::keys(target);
  std::optional<Subtree> present =
      SubtreeReader(session_, call_, SubtreeReader::Need::read).read_each({keys.begin(), keys.end()});
  const auto above = std::make_shared<std::optional<zk::Acl>>();
  const std::string parent(tree::parent_of(root));
  if (!present) {
    return std::nullopt;
  }
  if (!session_.on_loop([above, parent](LoopView& loop) {
        *above = loop.replica.tree().state_of(parent).transform(
            [](const tree::ZnodeState& state) { return history::image_of_state(state).acl; });
      })) {
    call_.fail(LoopScans::no_loop.status, LoopScans::no_loop.code, LoopScans::no_loop.message);
    return std::nullopt;
  }
  const std::optional<zk::Acl>& inherited = *above;
  if (!inherited) {
    fail_with(call_, tree::Status::no_node, parent, " Create the parent first.");
    return std::nullopt;
  }
  for (auto& [path, image] : target) {
    const auto existing = present->find(path);
    const bool inherits = !wanted_.with_acls || image.acl.empty();
    if (inherits) {
      image.acl = existing != present->end()
                      ? existing->second.acl
                      : (path == root ? *inherited : target.find(tree::parent_of(path))->second.acl);
    } else if (existing != present->end() && has_hidden_acl(existing->second)) {
      // Whether the two ACLs are equal would tell if a guessed password is right.
      fail_with(call_, tree::Status::no_auth, path, " Comparing its ACL needs the admin permission.");
      return std::nullopt;
    }
    image.granted = granted_by(image.acl, call_.caller());
    // The temporary entry of undo_steps() would let the caller read the password hashes of an ACL that is not theirs.
    if (inherits && (image.granted & zk::permission::admin) == 0) {
      image.granted = zk::permission::all;
      image.counter = 0;
    }
  }
  return present;
}

std::vector<UndoStep> SubtreeCall::steps_of(const history::UndoPlan& plan) {
  history::UndoOptions options{.request_bytes_max = api_.router().config().frame_bytes_max};
  std::vector<UndoStep> steps = history::undo_steps(plan, options);
  if (wanted_.is_dry_run || !history::raises_counters(steps) || can_raise_counters(session_)) {
    return steps;
  }
  has_counters_ = options.with_counters = false;
  return history::undo_steps(plan, options);
}

bool SubtreeCall::finish(const std::vector<UndoStep>& steps, JsonWriter& answer, std::string_view partly_done) {
  const StepOptions options{.frame_bytes_max = api_.router().config().frame_bytes_max,
                            .unconfirmed = "The change was not confirmed. All or a part of it may have taken effect.",
                            .partly_done = partly_done};
  if (!wanted_.is_dry_run && !write_steps(session_, call_, steps, options)) {
    return false;
  }
  call_.reply(answer.field("requests", steps.size()).field("counters_restored", has_counters_));
  return true;
}

bool SubtreeCall::import_dump(std::string_view text, bool overwrites) {
  std::size_t ephemerals = 0;
  zk::Result<Subtree> target = images_of_dump(text, wanted_.path, ephemerals);
  if (const std::string path = target && wanted_.with_acls ? first_password_in(*target) : ""; !path.empty()) {
    target =
        zk::error(zk::Code::bad_arguments, fmt::format("a digest entry of {} holds no password hash", excerpt(path)));
  }
  if (!target) {
    call_.fail(400, "BadArguments", fmt::format("This file cannot be imported: {}.", target.error().message));
    return false;
  }
  const std::optional<Subtree> present = read_destination(wanted_.path, *target);
  if (!present) {
    return false;
  }
  const history::UndoPlan plan = plan_writes(*target, *present);
  std::vector<std::string_view> changed;
  std::size_t acl_changes = 0;
  std::size_t locked_out = 0;
  for (const history::UndoAction& action : plan.writes) {
    const bool gets_acl = action.present == nullptr || action.sets_acl;
    acl_changes += action.sets_acl ? 1U : 0U;
    locked_out += gets_acl && (action.target->granted & zk::permission::admin) == 0 ? 1U : 0U;
    if (action.sets_data || action.sets_acl) {
      changed.push_back(action.path);
    }
  }
  if (!changed.empty() && !overwrites && !wanted_.is_dry_run) {
    call_.fail(409, "NodeExists",
               fmt::format("{} exists with another value or ACL, so nothing was written.", changed.front()));
    return false;
  }
  constexpr std::size_t changed_shown_max = 20;
  JsonWriter json;
  json.field("creates", target->size() - present->size()).field("changes", changed.size());
  json.field("unchanged", present->size() - changed.size()).field("skipped_ephemerals", ephemerals);
  json.field("acl_changes", acl_changes).field("locked_out", locked_out);
  json.field("changed", std::span(changed).first(std::min(changed.size(), changed_shown_max)));
  return finish(steps_of(plan), json, " A part of the file is imported. Import it again for the rest.");
}

bool SubtreeCall::copy(const std::string& to, bool is_move) {
  const std::optional<Subtree> source =
      SubtreeReader(session_, call_, SubtreeReader::Need::read).read_subtree(wanted_.path);
  if (!source || !is_as_seen(*source) || !shows_acls(*source)) {
    return false;
  }
  if (const auto ephemeral = std::ranges::find_if(*source, is_ephemeral_image);
      ephemeral != source->end() && (is_move || ephemeral == source->begin())) {
    call_.fail(409, "Ephemeral", fmt::format("{} is ephemeral, and belongs to its session.", ephemeral->first));
    return false;
  }
  Subtree target;
  for (const auto& znode : std::views::reverse(*source)) {
    const auto& [path, image] = znode;
    if (is_move && path != wanted_.path &&
        (source->find(tree::parent_of(path))->second.granted & zk::permission::remove) == 0) {
      fail_with(call_, tree::Status::no_auth, path, " It could not be deleted, so nothing was moved.");
      return false;
    }
    if (!is_ephemeral_image(znode)) {
      target.emplace(rebased(path, wanted_.path, to), image);
    }
  }
  const std::optional<Subtree> present = read_destination(to, target);
  if (!present || !present->empty()) {
    const std::string hint = fmt::format(
        " If a move there has stopped halfway, finish it: export {0}, import that file at {1}, and delete {0}.",
        wanted_.path, to);
    present ? fail_with(call_, tree::Status::node_exists, to, is_move ? hint : "") : void();
    return false;
  }
  std::vector<UndoStep> steps = steps_of(plan_writes(target, *present));
  JsonWriter json;
  json.field("creates", target.size()).field("skipped_ephemerals", source->size() - target.size());
  return is_move ? finish_move(*source, to, std::move(steps), json)
                 : finish(steps, json, fmt::format(" The copy is incomplete. Delete {}, and copy again.", to));
}

bool SubtreeCall::finish_move(const Subtree& source, const std::string& to, std::vector<UndoStep> steps,
                              JsonWriter& answer) {
  const std::size_t frame_bytes_max = api_.router().config().frame_bytes_max;
  history::UndoPlan removal;
  for (const auto& [path, image] : std::views::reverse(source)) {
    removal.removals.push_back({.path = path, .present = &image});
  }
  const bool is_atomic = append_deletes(steps, steps_of(removal), frame_bytes_max);
  MoveRemover remover(session_, call_, source, to, frame_bytes_max);
  const std::string partly_done = remover.incomplete_copy();
  const std::string unconfirmed =
      is_atomic ? fmt::format("The move was not confirmed. It is one transaction, and is complete if {} exists.", to)
                : "A write was not confirmed." + partly_done;
  const StepOptions options{.frame_bytes_max = frame_bytes_max, .unconfirmed = unconfirmed, .partly_done = partly_done};
  if (!wanted_.is_dry_run &&
      (!remover.may_begin() || !write_steps(session_, call_, steps, options) || (!is_atomic && !remover.remove()))) {
    return false;
  }
  answer.field("deleted_by_others", remover.deleted_by_others());
  answer.field("requests", steps.size() + (is_atomic ? 0 : remover.requests()));
  call_.reply(answer.field("counters_restored", has_counters_));
  return true;
}

bool SubtreeCall::set_acl(const zk::Acl& acl, std::int32_t aversion, bool is_recursive) {
  SubtreeReader reader(session_, call_, SubtreeReader::Need::admin);
  const std::optional<Subtree> subtree =
      is_recursive ? reader.read_subtree(wanted_.path) : reader.read_each({wanted_.path});
  if (!subtree || !is_as_seen(*subtree)) {
    return false;
  }
  if (aversion != zk::any_version && aversion != subtree->begin()->second.aversion) {
    call_.fail(409, "BadVersion", fmt::format("Somebody else has changed the ACL of {}.", wanted_.path));
    return false;
  }
  std::size_t acl_bytes = 0;
  for (const zk::AclEntry& entry : acl) {
    acl_bytes += sizeof(entry) + entry.id.size();
  }
  if (acl_bytes * subtree->size() > 4 * SubtreeReader::bytes_max) {
    call_.fail(413, "TooLarge", "This ACL is too long for so many znodes. Use quorate acl -R.");
    return false;
  }
  std::vector<UndoStep> steps;
  for (const auto& [path, image] : std::views::reverse(*subtree)) {
    steps.push_back({.path = path, .acl = acl, .aversion = image.aversion});
  }
  JsonWriter json;
  json.field("changes", steps.size());
  return finish(steps, json, " Some znodes below already have the new ACL.");
}

}  // namespace quorate::server
