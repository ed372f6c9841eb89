#include "zookeeper/http_api/sessions/subtree_call.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <ranges>
#include <utility>
#include <vector>

#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/subtree_export.hpp"
#include "zookeeper/http_api/sessions/reviewed_call.hpp"
#include "zookeeper/tree/acl/acl.hpp"

namespace quorate::http_api {
namespace {

zk::Result<dump::DumpImages> images_of_dump(std::string_view text, const std::string& root, bool with_acls) {
  constexpr std::size_t piece_bytes = 64U << 10;
  const auto next_piece = [&text]() -> Result<std::string> {
    const std::string_view piece = text.substr(0, piece_bytes);
    text.remove_prefix(piece.size());
    return std::string(piece);
  };
  // Estimate the memory for paths before parsing. Each record takes at least this many bytes of text, and gets the
  // root's path as a prefix.
  constexpr std::size_t record_bytes_min = 12;
  const auto records_max =
      std::min<std::size_t>(static_cast<std::size_t>(std::ranges::count(text, '{')), text.size() / record_bytes_min);
  const auto too_many = [] {
    return zk::error(zk::Code::bad_arguments, "it has more than 50,000 znodes or 16 MiB of paths; use quorate load");
  };
  if (records_max * root.size() > 16 * console_subtree_bytes_max) {
    return too_many();
  }
  zk::Result<dump::DumpImages> images = dump::read_images(next_piece, {.root = root, .with_acls = with_acls});
  if (!images) {
    return images;
  }
  if (!images->not_a_hash.empty()) {
    return zk::error(zk::Code::bad_arguments, images->not_a_hash);
  }
  if (history::is_within(root, "/zookeeper") || images->znodes.contains("/zookeeper")) {
    return zk::error(zk::Code::bad_arguments, "/zookeeper belongs to the servers");
  }
  if (images->znodes.empty()) {
    return zk::error(zk::Code::bad_arguments, "its root is ephemeral");
  }
  const std::size_t path_bytes =
      total_of<std::size_t>(std::views::keys(images->znodes), [](const std::string& path) { return path.size(); });
  if (images->znodes.size() > console_znodes_max || path_bytes > console_subtree_bytes_max) {
    return too_many();
  }
  return images;
}

std::string how_to_finish_move(const std::string& from, const std::string& to) {
  return fmt::format("export {0}, import that file at {1}, and, only if that succeeds, delete {0}", from, to);
}

std::string after_failed_move(const subtree::MoveState& state, const std::string& from, const std::string& to) {
  using enum subtree::MoveState::Stage;
  if (state.stage == untouched) {
    return " Nothing was moved.";
  }
  if (state.stage == unconfirmed) {
    return fmt::format(" The move is one transaction, and is complete if {} exists.", to);
  }
  if (state.stage == copying) {
    return fmt::format(
        " Nothing was deleted from {0}, and {1} may hold an incomplete copy. Delete {1}, and move again.", from, to);
  }
  const std::string deleted = state.stage == copied
                                  ? "nothing was"
                                  : fmt::format("{}{} of {} znodes were", state.may_have_deleted ? "at least " : "",
                                                state.deleted, state.znodes);
  return fmt::format(
      " {} got a complete copy of what was read, and {} deleted from {}. To finish, stop the clients that write to "
      "either, {}.",
      to, deleted, from, how_to_finish_move(from, to));
}

GatewayCall::Subject subject_of(const SubtreeCall::Wanted& wanted, bool is_dry_run) {
  constexpr auto names = std::to_array<std::string_view>({"import", "copy", "move", "setAcl"});
  return {.operation = is_dry_run ? "" : names.at(std::to_underlying(wanted.change)),
          .path = wanted.to.empty() ? wanted.path : fmt::format("{} to {}", wanted.path, wanted.to)};
}

}  // namespace

std::int32_t granted_by(const zk::Acl& acl, const Caller& caller) {
  const std::vector<tree::Identity> credentials = caller.credentials();
  std::int32_t granted = caller.is_super() ? tree::permission::all : 0;
  for (const zk::AclEntry& entry : acl) {
    const auto is_named = [&entry](const tree::Identity& credential) {
      return entry.scheme == "auth" || tree::matches({.scheme = entry.scheme, .id = entry.id}, credential);
    };
    granted |= entry.scheme == "world" || std::ranges::any_of(credentials, is_named) ? entry.permissions : 0;
  }
  return granted & tree::permission::all;
}

SubtreeCall::SubtreeCall(http_api::Host& host, const ApiCall& request, Wanted wanted)
    : OperationCall(host, request, subject_of(wanted, request.flag("dry_run"))), wanted_(std::move(wanted)) {}

void SubtreeCall::run() {
  if (wanted_.change == Change::import) {
    execute<zk::Result<dump::DumpImages>>(
        http_api::Host::Work::dump,
        [this] {
          return images_of_dump(request().parameter("dump").value_or(""), wanted_.path, !request().flag("no_acl"));
        },
        [this](zk::Result<dump::DumpImages> images) { import_dump(std::move(images)); });
  } else if (wanted_.change == Change::copy) {
    copy_.emplace(context(), copy_options()).start([this](const zk::Result<void>& copied) { answer_copy(copied); });
  } else if (wanted_.change == Change::move) {
    move_.emplace(context(), copy_options()).start([this](const zk::Result<void>& moved) { answer_move(moved); });
  } else {
    set_acl();
  }
}

subtree::ImportOptions SubtreeCall::import_options(subtree::Existing existing) {
  const auto whole_acl_of = [this](const std::string& path, zk::Callback<zk::Acl> done) {
    look([path, caller = request().caller()](const tree::Tree& tree) { return read_whole_acl(tree, caller, path); },
         std::move(done));
  };
  subtree::ImportOptions options{.destination = {.existing = existing, .whole_acl_of = whole_acl_of},
                                 .is_dry_run = is_dry_run_};
  if (reviewed_plan(request()) || unchanged_since(request())) {
    options.review = {.plan = reviewed_plan(request()),
                      .source = wanted_.path,
                      .unchanged_since = unchanged_since(request()),
                      .may_read = [this](const zk::Acl& acl) {
                        return (granted_by(acl, request().caller()) & zk::permission::read) != 0;
                      }};
  }
  return options;
}

subtree::CopyOptions SubtreeCall::copy_options() {
  return {.from = wanted_.path,
          .to = wanted_.to,
          .czxid = request().integer("czxid", -1),
          .with_acls = !request().flag("no_acl"),
          .drops_protection = request().flag("drop_protection"),
          .znodes_max = console_znodes_max,
          .bytes_max = console_subtree_bytes_max,
          .import = import_options(subtree::Existing::refused)};
}

void SubtreeCall::import_dump(zk::Result<dump::DumpImages> images) {
  if (!images) {
    fail({400, "BadArguments", fmt::format("This file cannot be imported: {}.", images.error().message)});
    return;
  }
  // A dry run shows what would be overwritten.
  const bool overwrites = request().flag("overwrite") || is_dry_run_;
  import_.emplace(context(), std::move(images->znodes),
                  import_options(overwrites ? subtree::Existing::overwritten : subtree::Existing::equal));
  const auto answer = [this, skipped = images->skipped_ephemerals](const zk::Result<void>& result) {
    answer_import(result, skipped);
  };
  const auto write = [this, answer](const zk::Result<void>& planned) {
    planned && !is_dry_run_ ? import_->write(answer) : answer(planned);
  };
  context().prepare(
      [this, write](const zk::Result<void>& prepared) { prepared ? import_->prepare(write) : write(prepared); });
}

void SubtreeCall::answer_import(const zk::Result<void>& imported, std::size_t skipped_ephemerals) {
  const subtree::Import& import = *import_;
  if (!imported) {
    refuse(as_reviewed(context(), request(), imported.error()),
           import.has_written() ? " A part of the file may be imported. Import it again for the rest." : "");
    return;
  }
  constexpr std::size_t changed_shown_max = 20;
  const subtree::Destination& destination = import.destination();
  std::vector<std::string_view> changed;
  std::size_t acl_changes = 0;
  std::size_t locked_out = 0;
  for (std::size_t at = 0; at < destination.plan().writes.size(); ++at) {
    const subtree::PlannedZnode& znode = destination.plan().writes[at];
    const bool gets_acl = (znode.present == nullptr || znode.sets_acl) && !destination.inherits_acl(at);
    acl_changes += znode.sets_acl ? 1U : 0U;
    locked_out +=
        gets_acl && (granted_by(znode.target->acl, request().caller()) & zk::permission::admin) == 0 ? 1U : 0U;
    if ((znode.sets_data || znode.sets_acl) && changed.size() < changed_shown_max) {
      changed.push_back(znode.path);
    }
  }
  const subtree::Import::Counts counts = import.counts();
  JsonWriter json;
  json.field("creates", counts.created).field("changes", counts.updated).field("unchanged", counts.unchanged);
  json.field("skipped_ephemerals", skipped_ephemerals).field("acl_changes", acl_changes);
  json.field("locked_out", locked_out).field("changed", changed);
  json.field("plan", hex_id(static_cast<std::int64_t>(subtree::plan_id(destination.plan()))));
  succeed(json.field("requests", import.writer().steps().size()).field("counters_restored", import.keeps_counters()));
}

void SubtreeCall::answer_copy(const zk::Result<void>& copied) {
  const subtree::Copy& copy = *copy_;
  if (!copied) {
    const bool is_partial = copy.import() && copy.import()->has_written();
    refuse(copied.error(),
           is_partial ? fmt::format(" The copy may be incomplete. Delete {}, and copy again.", wanted_.to) : "");
    return;
  }
  const subtree::Import& import = *copy.import();
  JsonWriter json;
  json.field("creates", import.counts().created).field("skipped_ephemerals", copy.skipped_ephemerals());
  succeed(json.field("requests", import.writer().steps().size()).field("counters_restored", import.keeps_counters()));
}

void SubtreeCall::answer_move(const zk::Result<void>& moved) {
  const subtree::Move& move = *move_;
  if (!moved) {
    refuse(as_reviewed(context(), request(), moved.error()),
           context().cause() == subtree::Cause::destination_exists
               ? fmt::format(" If a move there has stopped halfway, finish it: {}.",
                             how_to_finish_move(wanted_.path, wanted_.to))
               : after_failed_move(move.state(), wanted_.path, wanted_.to));
    return;
  }
  JsonWriter json;
  json.field("creates", move.state().znodes).field("skipped_ephemerals", 0);
  json.field("deleted_by_others", move.deleted_by_others());
  succeed(json.field("requests", move.requests()).field("counters_restored", move.keeps_counters()));
}

void SubtreeCall::set_acl() {
  const auto answer = [this](const zk::Result<zk::Stat>& stat) {
    const subtree::AclChange& change = *acl_change_;
    if (!stat) {
      refuse(as_reviewed(context(), request(), stat.error()),
             change.has_written() ? " Some znodes below may already have the new ACL." : "");
      return;
    }
    JsonWriter json;
    if (!is_dry_run_) {
      json.field("zxid", hex_id(raw(context().scope().session().last_zxid())));
    }
    json.field("atomic", context().are_checks_atomic());
    json.field("plan", hex_id(static_cast<std::int64_t>(change.plan_id())));
    succeed(json.field("changes", change.size()).field("requests", change.size()).field("counters_restored", true));
  };
  const subtree::AclChangeOptions options{.root = wanted_.path,
                                          .acl = wanted_.acl,
                                          .aversion = static_cast<std::int32_t>(request().integer("version")),
                                          .czxid = request().integer("czxid", -1),
                                          .is_recursive = request().flag("recursive"),
                                          .is_dry_run = is_dry_run_,
                                          .skip = "/zookeeper",
                                          .znodes_max = console_znodes_max,
                                          .plan = reviewed_plan(request())};
  acl_change_.emplace(context(), options).start(answer);
}

}  // namespace quorate::http_api
