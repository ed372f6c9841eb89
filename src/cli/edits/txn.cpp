// quorate txn: checks and writes as one multi.

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/json_writer.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/connect/text.hpp"
#include "cli/edits/commands.hpp"
#include "cli/edits/txn_script.hpp"
#include "cli/input/input_file.hpp"
#include "cli/znodes/notation.hpp"
#include "cli/znodes/pipeline.hpp"

namespace quorate::cli::edits {
namespace {

constexpr std::size_t txn_script_bytes_max = 4U << 20;

// Turns a check of data into a check of the version that has that data.
zk::Result<void> pin_version(zk::Client& client, TxnLine& line) {
  zk::Op& check = line.operation;
  const zk::Result<zk::Data> found = client.get(check.path);
  if (found && found->bytes != line.expected_data) {
    return zk::error(zk::Code::bad_version, check.path + ": it has other data");
  }
  check.version = found && check.version == zk::any_version ? found->stat.version : check.version;
  return znodes::outcome_of(found);
}

zk::Result<std::vector<zk::OpResult>> commit_lines(zk::Client& client, std::vector<TxnLine>& lines) {
  const bool reads_data =
      std::ranges::any_of(lines, [](const TxnLine& line) { return line.expected_data.has_value(); });
  if (const zk::Result<void> synced = reads_data ? client.sync() : zk::Result<void>(); !synced) {
    return std::unexpected(synced.error());
  }
  std::vector<zk::Op> operations;
  for (TxnLine& line : lines) {
    if (zk::Result<void> pinned = line.expected_data ? pin_version(client, line) : zk::Result<void>(); !pinned) {
      pinned.error().failed_operation = operations.size();
      return std::unexpected(pinned.error());
    }
    operations.push_back(line.operation);
  }
  return client.multi(operations);
}

void print_txn_results(const std::vector<TxnLine>& lines, const std::vector<zk::OpResult>& results, bool as_json) {
  std::vector<JsonWriter> documents;
  for (std::size_t at = 0; at < lines.size() && at < results.size(); ++at) {
    const bool is_create = lines[at].operation.kind == zk::Op::Kind::create;
    const std::string& path = is_create ? results[at].path : lines[at].operation.path;
    if (is_create && !as_json) {
      print_line(path);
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
