// quorate edit: a znode's data in the user's editor.

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/edits/commands.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/cli/znodes/notation.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "programs/cli/znodes/subtree.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"
#include "support/base/utf8.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::cli::edits {
namespace {

bool is_json_document(std::string_view data) {
  const std::string_view text = trimmed(data.substr(data.starts_with(byte_order_mark) ? byte_order_mark.size() : 0));
  return (text.starts_with('{') || text.starts_with('[')) && nlohmann::json::accept(text);
}

// Writes `data` to a temporary file in a private directory. The file's extension lets the editor choose the syntax.
zk::Result<std::filesystem::path> write_draft(const std::string& path, const std::string& data) {
  const std::string temporary = environment_value("TMPDIR");
  std::string directory = (temporary.empty() ? "/tmp" : temporary) + "/quorate-edit-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return zk::error(zk::Code::system_error,
                     fmt::format("cannot create {}: {}", directory, std::generic_category().message(errno)));
  }
  std::string name(path == "/" ? "root" : tree::name_of(path).substr(0, 100));
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.' && c != '-'; }, '_');
  if (!name.contains('.')) {
    name += is_json_document(data) ? ".json" : (trimmed(data).starts_with('<') ? ".xml" : "");
  }
  std::filesystem::path draft = std::filesystem::absolute(directory) / name;
  std::ofstream file(draft, std::ios::binary);
  if (file << data; !file.flush()) {
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return zk::error(zk::Code::system_error, "cannot write " + draft.string());
  }
  return draft;
}

zk::Result<void> run_editor(const std::filesystem::path& draft) {
  std::string editor = environment_value("VISUAL");
  editor = editor.empty() ? environment_value("EDITOR") : editor;
  editor = editor.empty() ? "vi" : editor;
  // Run the editor through a shell, as git does, because the variable may contain arguments. system() ignores SIGINT
  // meanwhile, so Ctrl-C affects only the editor.
  // NOLINTNEXTLINE(bugprone-command-processor,cert-env33-c)
  if (std::system(fmt::format("{} {}", editor, shell_word(draft.string())).c_str()) != 0) {
    return zk::error(zk::Code::cancelled, fmt::format("the editor '{}' failed; set EDITOR to choose another", editor));
  }
  return {};
}

zk::Result<std::string> read_draft(const std::filesystem::path& draft, std::size_t bytes_max) {
  if (std::error_code error; !std::filesystem::exists(draft, error) && !error) {
    return zk::error(zk::Code::cancelled, "the editor has removed the file, so nothing was saved");
  }
  Result<InputFile> input = InputFile::open(draft.string(), InputFile::Content::bytes, bytes_max);
  Result<std::string> edited = input ? input->read_all() : std::unexpected(input.error());
  return edited ? zk::Result<std::string>(std::move(*edited)) : input_error(edited.error());
}

zk::Result<zk::Stat> set_unless_recreated(zk::Client& client, const zk::Op& write, std::int64_t czxid) {
  znodes::OperationRunner runner(client, "edit");
  subtree::Context& context = runner.context();
  if (const auto prepared = runner.run<void>([&](auto done) { context.prepare(std::move(done)); }); !prepared) {
    return std::unexpected(prepared.error());
  }
  if (const zk::Result<void> upgraded = context.check_upgraded(); !upgraded) {
    return std::unexpected(upgraded.error());
  }
  if (!context.has_guards()) {
    context.note_separate_check("needs a Quorate server");
    return client.set(write.path, write.data, write.version);
  }
  const auto results = runner.run<std::vector<zk::OpResult>>([&](auto done) {
    context.scope().guarded_multi({{.path = write.path, .czxid = czxid}}, {write}, std::move(done));
  });
  if (subtree::code_of(results) == zk::Code::bad_version && results.error().failed_operation == 0U) {
    return context.refuse_recreated(write.path);
  }
  return results ? zk::Result<zk::Stat>(results->back().stat.value_or(zk::Stat{})) : std::unexpected(results.error());
}

// Saves the edit unless the znode has changed. The czxid is compared too, because a recreated znode restarts at version
// 0.
zk::Result<zk::Stat> save_edit(zk::Client& client, const znodes::Arguments& arguments, const zk::Data& before,
                               const std::string& after) {
  if (!arguments.force && is_json_document(before.bytes) && !is_json_document(after)) {
    return zk::error(zk::Code::bad_arguments, "the data is no longer valid JSON; --force saves it all the same");
  }
  // Try the sync twice. The first attempt fails if the session expired while the editor was open.
  if (!client.sync()) {
    if (const auto synced = client.sync(); !synced) {
      return std::unexpected(synced.error());
    }
  }
  const zk::Result<zk::Stat> now = znodes::stat_of(client, arguments.path);
  if (now && (now->czxid != before.stat.czxid || now->version != before.stat.version)) {
    return zk::error(zk::Code::bad_version,
                     fmt::format("{} was {} while you edited it", arguments.path,
                                 now->czxid != before.stat.czxid ? "deleted and created again" : "changed"));
  }
  return now ? set_unless_recreated(client, zk::Op::set(arguments.path, after, before.stat.version), before.stat.czxid)
             : now;
}

// Adds the location of the draft, or of the editor's recovery files, to `error`, so that the user can recover the edit.
// The draft is deleted only if `is_untouched`.
zk::Error with_kept_draft(zk::Error error, const std::filesystem::path& draft, bool is_untouched) {
  std::error_code ignored;
  if (is_untouched) {
    std::filesystem::remove(draft, ignored);
  }
  if (std::filesystem::exists(draft, ignored)) {
    error.message += fmt::format("; your text is in {}", draft.string());
  } else if (!std::filesystem::remove(draft.parent_path(), ignored) &&
             std::filesystem::exists(draft.parent_path(), ignored)) {
    error.message += fmt::format("; the editor has left files in {}", draft.parent_path().string());
  }
  return error;
}

}  // namespace

zk::Result<void> run_edit(zk::Client& client, const znodes::Arguments& arguments) {
  const zk::Result<void> synced = client.sync();
  const zk::Result<zk::Data> before = synced ? client.get(arguments.path) : std::unexpected(synced.error());
  if (!before) {
    return znodes::outcome_of(before);
  }
  if (std::string storage;
      !arguments.force && (before->bytes.contains('\0') || as_utf8(before->bytes, storage) != before->bytes)) {
    return zk::error(
        zk::Code::bad_arguments,
        arguments.path + " holds binary data, which a text editor may damage; --force opens it all the same");
  }
  const zk::Result<std::filesystem::path> draft = write_draft(arguments.path, before->bytes);
  if (!draft) {
    return znodes::outcome_of(draft);
  }
  const zk::Result<void> edited = run_editor(*draft);
  zk::Result<std::string> after = read_draft(*draft, arguments.target.client_options().max_request_bytes);
  if (!edited) {
    return std::unexpected(with_kept_draft(edited.error(), *draft, after && *after == before->bytes));
  }
  // Remove the final newline that editors add. It would change a value such as a host name or a number.
  if (after && after->ends_with('\n') && !before->bytes.ends_with('\n')) {
    after->resize(after->size() - (after->ends_with("\r\n") ? 2 : 1));
  }
  const bool is_changed = after && *after != before->bytes;
  zk::Result<zk::Stat> stat = after ? zk::Result<zk::Stat>(before->stat) : std::unexpected(after.error());
  stat = is_changed ? save_edit(client, arguments, *before, *after) : stat;
  if (!stat) {
    return std::unexpected(with_kept_draft(stat.error(), *draft, /*is_untouched=*/false));
  }
  std::error_code ignored;
  std::filesystem::remove_all(draft->parent_path(), ignored);
  if (arguments.json) {
    print_line(json_line()
                   .field("path", arguments.path)
                   .field("changed", is_changed)
                   .field("stat", znodes::stat_json(*stat))
                   .finish());
  } else if (!is_changed) {
    report("edit", "nothing was changed");
  }
  return {};
}

}  // namespace quorate::cli::edits
