// quorate txn: checks and writes as one multi.

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/edits/commands.hpp"
#include "programs/cli/edits/txn_script.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/cli/znodes/notation.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "support/base/json_writer.hpp"

namespace quorate::cli::edits {
namespace {

constexpr std::size_t txn_script_bytes_max = 4U << 20;

using TxnResults = std::vector<zk::OpResult>;

// A multi can check a znode's version but not its data. This compares the data now, and makes the line check the
// version that was read. It returns a precondition on the czxid, because a recreated znode could have that version too.
zk::Result<client::Guard> pin_version(zk::Client& client, TxnLine& line) {
  zk::Op& check = line.operation;
  const zk::Result<zk::Data> found = client.get(check.path);
  if (!found) {
    return std::unexpected(found.error());
  }
  if (found->bytes != line.expected_data) {
    return zk::error(zk::Code::bad_version, check.path + ": it has other data");
  }
  check.version = check.version == zk::any_version ? found->stat.version : check.version;
  return client::Guard{.path = check.path, .czxid = found->stat.czxid};
}

// Runs `operations` as one multi with `guards` as preconditions. If `guards[i]` fails, the error is attributed to the
// operation with index `guarded[i]`.
zk::Result<TxnResults> commit_guarded(znodes::OperationRunner& runner, const std::vector<client::Guard>& guards,
                                      const std::vector<std::size_t>& guarded, const std::vector<zk::Op>& operations) {
  zk::Result<TxnResults> results = runner.run<TxnResults>(
      [&](auto done) { runner.context().scope().guarded_multi(guards, operations, std::move(done)); });
  if (results) {
    results->erase(results->begin(), results->begin() + std::ssize(guards));
  } else if (std::optional<std::size_t>& failed = results.error().failed_operation;
             failed && *failed >= guards.size()) {
    *failed -= guards.size();
  } else if (failed) {
    if (results.error().code == zk::Code::bad_version) {
      results.error().message = guards[*failed].path + ": it was deleted and created again";
    }
    failed = guarded[*failed];
  }
  return results;
}

zk::Result<TxnResults> commit_lines(zk::Client& client, std::vector<TxnLine>& lines) {
  znodes::OperationRunner runner(client, "txn");
  subtree::Context& context = runner.context();
  const bool reads_data =
      std::ranges::any_of(lines, [](const TxnLine& line) { return line.expected_data.has_value(); });
  zk::Result<void> ready =
      reads_data ? runner.run<void>([&](auto done) { context.prepare(std::move(done)); }) : zk::Result<void>();
  std::vector<client::Guard> guards;
  std::vector<std::size_t> guarded;
  std::vector<zk::Op> operations;
  for (std::size_t at = 0; ready && at < lines.size(); ++at) {
    if (lines[at].expected_data) {
      zk::Result<client::Guard> guard = pin_version(client, lines[at]);
      if (!guard) {
        guard.error().failed_operation = at;
        return std::unexpected(guard.error());
      }
      guards.push_back(std::move(*guard));
      guarded.push_back(at);
    }
    operations.push_back(lines[at].operation);
  }
  if (ready && reads_data) {
    ready = context.check_upgraded();
  }
  if (!ready) {
    return std::unexpected(ready.error());
  }
  if (reads_data && !context.has_guards()) {
    report("txn",
           "warning: a check of data also passes if the znode is deleted and created again just now, and gets the same "
           "version. Only Quorate can rule that out");
    guards.clear();
  }
  return commit_guarded(runner, guards, guarded, operations);
}

void print_txn_results(const std::vector<TxnLine>& lines, const std::vector<zk::OpResult>& results, bool as_json) {
  std::vector<JsonWriter> documents;
  for (std::size_t at = 0; at < lines.size() && at < results.size(); ++at) {
    const bool is_create = lines[at].operation.kind == zk::Op::Kind::create;
    const std::string& path = is_create ? results[at].path : lines[at].operation.path;
    if (is_create && !as_json) {
      print_line(name_for_stdout(path));
    }
    documents.push_back(
        json_line()
            .field("op", lines[at].verb)
            .field("path", path)
            .field("stat", results[at].stat.transform([](const zk::Stat& stat) { return znodes::stat_json(stat); })));
  }
  if (as_json) {
    print_line(json_line().field("committed", true).field("results", documents).finish());
  }
}

}  // namespace

zk::Result<void> run_txn(zk::Client& client, const znodes::Arguments& arguments) {
  const Result<std::string> script = read_text_file(arguments.file, txn_script_bytes_max);
  zk::Result<std::vector<TxnLine>> lines = script ? parse_txn(*script) : input_error(script.error());
  if (!lines) {
    return znodes::outcome_of(lines);
  }
  const zk::Result<std::vector<zk::OpResult>> results = commit_lines(client, *lines);
  if (results) {
    print_txn_results(*lines, *results, arguments.json);
    return {};
  }
  zk::Error error = results.error();
  if (const std::size_t failed = error.failed_operation.value_or(lines->size()); failed < lines->size()) {
    const TxnLine& line = (*lines)[failed];
    if (error.code == zk::Code::no_node && line.operation.kind == zk::Op::Kind::create) {
      error.message = line.operation.path + ": its parent does not exist; create that on an earlier line";
    }
    error.message = fmt::format("nothing was changed, because line {} failed: {}", line.number, error.message);
    if (arguments.json) {
      print_line(json_line()
                     .field("committed", false)
                     .field("line", line.number)
                     .field("error", zk::name_of(error.code))
                     .finish());
    }
  }
  return std::unexpected(std::move(error));
}

}  // namespace quorate::cli::edits
