#include "programs/cli/edits/txn_script.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <span>
#include <utility>

#include "programs/cli/input/durations.hpp"
#include "programs/cli/shell/words.hpp"
#include "support/base/excerpt.hpp"
#include "support/base/text.hpp"
#include "zookeeper/dump/base64.hpp"
#include "zookeeper/dump/notation.hpp"

namespace quorate::cli::edits {
namespace {

struct TxnVerb {
  std::string_view name;
  zk::Op::Kind kind;
  std::string_view options;  // In the syntax of shell::parse_call().
  std::size_t operands_min;
  std::size_t operands_max;
  std::string_view usage;
};

constexpr auto txn_verbs = std::to_array<TxnVerb>({
    {"check", zk::Op::Kind::check, "v: b", 1, 2, "check [-v VERSION] [-b] PATH [DATA]"},
    {"create", zk::Op::Kind::create, "s c t: b", 1, 3, "create [-s] [-c | -t MS] [-b] PATH [DATA [ACL]]"},
    {"set", zk::Op::Kind::set, "v: b", 2, 2, "set [-v VERSION] [-b] PATH DATA"},
    {"rm", zk::Op::Kind::remove, "v:", 1, 1, "rm [-v VERSION] PATH"},
    {"delete", zk::Op::Kind::remove, "v:", 1, 1, "delete [-v VERSION] PATH"},
});

std::unexpected<zk::Error> wrong_line(std::string why) {
  return zk::error(zk::Code::bad_arguments, std::move(why));
}

zk::Result<zk::CreateOptions> create_options_of(const shell::Call& call) {
  using enum zk::CreateMode;
  zk::CreateOptions how{.mode = call.has("s") ? persistent_sequential : persistent};
  if (call.has("c") && (call.has("s") || call.has("t"))) {
    return wrong_line("a container cannot be sequential or have a TTL");
  }
  how.mode = call.has("c") ? container : how.mode;
  if (call.has("t")) {
    const std::int64_t ttl_ms = parse_number<std::int64_t>(duration_in_units(call.value("t"), 1000)).value_or(0);
    if (ttl_ms < 1 || ttl_ms >= std::int64_t{1} << 40) {
      return wrong_line("-t takes a positive number of milliseconds");
    }
    how = {.mode = call.has("s") ? persistent_sequential_ttl : persistent_ttl, .ttl = zk::Duration(ttl_ms)};
  }
  zk::Result<zk::Acl> acl = call.operands.size() > 2 ? dump::parse_acl(call.operands[2]) : zk::Result<zk::Acl>();
  if (!acl) {
    return std::unexpected(acl.error());
  }
  how.acl = std::move(*acl);
  return how;
}

zk::Result<TxnLine> parse_txn_line(std::span<const shell::Word> words) {
  const auto* const verb = std::ranges::find(txn_verbs, words.front().text, &TxnVerb::name);
  if (verb == txn_verbs.end()) {
    return wrong_line(fmt::format("'{}' is not check, create, set or rm", excerpt(words.front().text)));
  }
  if (std::ranges::any_of(words, &shell::Word::follows_quote)) {
    return wrong_line("a blank must follow a closing quote; put the whole word in quotes");
  }
  const std::optional<shell::Call> call = shell::parse_call(words.subspan(1), verb->options);
  if (!call || call->operands.size() < verb->operands_min || call->operands.size() > verb->operands_max) {
    return wrong_line(
        fmt::format("expected {}; put data in quotes if it has blanks or starts with a dash", verb->usage));
  }
  const std::string& path = call->operands.front();
  if (const zk::Result<void> valid = dump::check_path(path, call->has("s")); !valid) {
    return std::unexpected(valid.error());
  }
  const std::optional<std::int32_t> version = parse_number<std::int32_t>(call->value("v", "-1"));
  if (!version || *version < zk::any_version) {
    return wrong_line("-v takes a version, or -1 for any");
  }
  const std::string text = call->operands.size() > 1 ? call->operands[1] : "";
  const std::optional<std::string> data = call->has("b") ? dump::from_base64(text) : text;
  if (!data) {
    return wrong_line("with -b, the data must be base64");
  }
  const zk::Result<zk::CreateOptions> how = create_options_of(*call);
  if (!how) {
    return std::unexpected(how.error());
  }
  const bool is_check = verb->kind == zk::Op::Kind::check;
  return TxnLine{.verb = std::string(verb->kind == zk::Op::Kind::remove ? "rm" : verb->name),
                 .operation = {.kind = verb->kind,
                               .path = path,
                               .data = is_check ? "" : *data,
                               .version = *version,
                               .options = *how},
                 .expected_data = is_check && call->operands.size() > 1 ? data : std::nullopt};
}

// Whether `line` checks the data of a znode that an earlier line writes. Such a check is rejected, because data is
// compared before the transaction runs, when that write has not happened yet.
bool checks_data_after_a_write(const std::vector<TxnLine>& earlier, const TxnLine& line) {
  return line.expected_data && std::ranges::any_of(earlier, [&line](const TxnLine& each) {
           return each.operation.kind != zk::Op::Kind::check && each.operation.path == line.operation.path;
         });
}

}  // namespace

zk::Result<std::vector<TxnLine>> parse_txn(std::string_view script) {
  constexpr std::size_t operations_max = 10'000;
  std::vector<TxnLine> lines;
  for (std::size_t number = 1; !script.empty(); ++number) {
    const std::string_view text = trimmed(take_field(script, '\n'));
    if (const zk::Result<void> ends = shell::check_line_ends(text); !ends) {
      return wrong_line(fmt::format("line {}: {}", number, ends.error().message));
    }
    if (text.empty() || text.starts_with('#')) {
      continue;
    }
    const zk::Result<std::vector<shell::Word>> words = shell::split_words(text);
    zk::Result<TxnLine> line = words ? parse_txn_line(*words) : wrong_line("a quote is not closed");
    if (line && checks_data_after_a_write(lines, *line)) {
      line = wrong_line("a check of data must come before the lines that write that znode");
    } else if (lines.size() == operations_max) {
      line = wrong_line("a transaction has at most 10,000 operations");
    }
    if (!line) {
      return wrong_line(fmt::format("line {}: {}", number, line.error().message));
    }
    line->number = number;
    lines.push_back(std::move(*line));
  }
  if (lines.empty()) {
    return wrong_line("there is no operation; write one of check, create, set and rm on each line");
  }
  return lines;
}

}  // namespace quorate::cli::edits
