#include "programs/cli/shell/shell.hpp"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <fmt/format.h>
#include <map>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/four_letter_word.hpp"
#include "programs/cli/connect/outage.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/manual/catalog.hpp"
#include "programs/cli/manual/suggestions.hpp"
#include "programs/cli/shell/input.hpp"
#include "programs/cli/shell/requests.hpp"
#include "programs/cli/shell/zkcli_options.hpp"
#include "programs/cli/znodes/subtree.hpp"
#include "programs/server/process/version.hpp"
#include "support/base/text.hpp"
#include "zookeeper/client/io/tls_connector.hpp"
#include "zookeeper/dump/notation.hpp"

namespace quorate::cli::shell {

namespace {

using Words = std::vector<std::string>;
using CommandLine = std::vector<Word>;

constexpr std::size_t redo_lines_max = 1000;
constexpr std::size_t redo_bytes_max = 16U << 20;
constexpr std::size_t history_lines_shown = 11;  // As in zkCli.
constexpr zk::CallOptions completion_call{.timeout = zk::Duration(1000)};

// The arguments of every command, by name.
std::map<std::string_view, std::string_view> usage_table() {
  std::map<std::string_view, std::string_view> usages{
      {"close", ""}, {"connect", "[host:port]"}, {"help", ""},   {"history", ""}, {"printwatches", "[on|off]"},
      {"quit", ""},  {"redo", "cmdno"},          {"version", ""}};
  for (const RequestCommand& command : request_commands()) {
    usages.emplace(command.name, command.usage);
  }
  return usages;
}

std::string command_not_found(const std::string& word) {
  Words names;
  for (const auto& usage : usage_table()) {
    names.emplace_back(usage.first);
  }
  const auto is_word = [&word](const manual::CatalogEntry& entry) { return entry.name() == word; };
  const auto has_word = [&is_word](const manual::CatalogGroup& group) {
    return std::ranges::any_of(group.entries, is_word);
  };
  // If the word is a top-level quorate command, it is not a typo. Pass no names then, so that only a synonym can be
  // suggested.
  const bool is_outside = std::ranges::any_of(manual::command_catalog(), has_word);
  const std::string meant = manual::suggest_shell_command(word, is_outside ? Words() : names);
  const std::string advice = !meant.empty() ? fmt::format("Did you mean {}? ", meant)
                             : is_outside   ? fmt::format("Run quorate {} outside the shell. ", word)
                                            : "";
  return fmt::format("Command not found: {}. {}Type help for the list", excerpt(word), advice);
}

// Executes input lines, and implements the shell's built-in commands, such as history and redo.
class Interpreter {
 public:
  explicit Interpreter(ShellSession& session) : session_(session) {}

  zk::Result<void> run(Input& input) {
    while (!has_quit_) {
      const auto line = input.read_line(fmt::format("[quorate: {} {}] ", session_.describe(), next_number()));
      if (!line) {
        return std::unexpected(line.error());
      }
      if (!*line) {
        break;
      }
      run_line(**line);
      if (zk::Result<void> flushed = flush_stdout(); !flushed) {
        return flushed;
      }
    }
    return {};
  }

  void run_words(const CommandLine& words) {
    has_quit_ = words[0].text == "quit" || words[0].text == "exit";
    if (!has_quit_) {
      finish(dispatch(words));
    }
  }

  [[nodiscard]] bool has_failed() const { return has_failed_; }

  Words complete(const PartialWord& word) {
    Words candidates;
    if (word.is_first) {
      for (const auto& usage : usage_table()) {
        if (usage.first.starts_with(word.text)) {
          candidates.emplace_back(usage.first);
        }
      }
      return candidates;
    }
    if (word.text.empty()) {
      return {"/"};
    }
    return word.text.starts_with('/') && session_.is_open() ? complete_path(word.text) : candidates;
  }

 private:
  [[nodiscard]] std::size_t next_number() const { return first_number_ + lines_.size(); }

  void remember(const std::string& line) {
    lines_.push_back(line);
    line_bytes_ += line.size();
    while (lines_.size() > redo_lines_max || (lines_.size() > 1 && line_bytes_ > redo_bytes_max)) {
      line_bytes_ -= lines_.front().size();
      lines_.pop_front();
      ++first_number_;
    }
  }

  void run_line(const std::string& line) {
    const std::size_t start = line.find_first_not_of(" \t\r");
    if (start == std::string::npos || line[start] == '#') {
      return;
    }
    remember(line);
    zk::Result<CommandLine> words = split_words(line);
    if (words && words->size() == 2 && words->front().text == "redo") {
      const std::size_t number = parse_number<std::size_t>((*words)[1].text).value_or(next_number());
      if (number < first_number_ || number + 1 >= next_number()) {
        finish(refusal("Command index out of range"));
        return;
      }
      const std::string repeated = lines_[number - first_number_];
      line_bytes_ -= lines_.back().size();
      lines_.pop_back();
      remember(repeated);
      words = split_words(lines_.back());
    }
    if (words) {
      run_words(*words);
    } else {
      finish(refusal(words.error().message));
    }
  }

  // Shows the command's error and the events that it caused.
  void finish(const zk::Result<void>& result) {
    has_failed_ = !result;
    if (!result) {
      (void)flush_stdout();
      (void)std::fputs((for_stderr(result.error().message) + "\n").c_str(), stderr);
    }
    if (session_.is_open()) {
      (void)session_.client().flush();
    }
    (void)write_stdout(session_.notices().take());
  }

  // Runs one command. An error's message is ready to print.
  zk::Result<void> dispatch(const CommandLine& words) {
    const std::string& name = words[0].text;
    const auto usages = usage_table();
    const auto usage = usages.find(name);
    if (usage == usages.end()) {
      return refusal(command_not_found(name));
    }
    const auto commands = request_commands();
    const auto request = std::ranges::find(commands, usage->first, &RequestCommand::name);
    zk::Result<void> result = request == commands.end() ? run_own(words) : run_request(*request, words);
    if (!result && result.error().message.empty()) {
      return refusal(fmt::format("{} {}", name, usage->second));
    }
    return result;
  }

  zk::Result<void> run_request(const RequestCommand& command, const CommandLine& words) {
    const bool takes_data = command.name == "create" || command.name == "set" || command.name == "addauth";
    // As in zkCli, a word such as "-s" is an option even in quotes, because scripts may rely on that. Only in the
    // position of a data operand is a quoted word taken literally.
    const QuotedOperands quoted{.first = 1, .end = takes_data ? command.operands_max : 0};
    const std::optional<Call> call = parse_call(std::span(words).subspan(1), command.options, quoted);
    if (!call || call->operands.size() < command.operands_min || call->operands.size() > command.operands_max) {
      return refusal();
    }
    const std::string path = call->operands.empty() || command.name == "addauth" ? "" : call->operands[0];
    if (!call->operands.empty() && command.name != "addauth") {
      if (zk::Result<void> valid = dump::check_path(path, command.name == "create" && call->has("s")); !valid) {
        return valid;
      }
    }
    if (!session_.is_open()) {
      return refusal("Not connected");
    }
    zk::Result<void> result = command.run(session_, *call);
    if (!result) {
      return refusal(error_sentence(with_outage(result.error(), session_.options()), path));
    }
    return result;
  }

  zk::Result<void> run_own(const CommandLine& words) {
    const std::string& name = words[0].text;
    const std::string argument = words.size() > 1 ? words[1].text : "";
    if (name == "history" && words.size() > 1) {
      return refusal(
          "history lists the commands of this shell, as in zkCli. For the changes of znodes, run quorate history [-r] "
          "PATH outside the shell");
    }
    if (words.size() > (name == "connect" || name == "printwatches" ? 2U : 1U)) {
      return refusal();
    }
    if (name == "connect") {
      return session_.open(argument);
    }
    if (name == "close") {
      session_.close();
    } else if (name == "version") {
      print_line(fmt::format("Quorate CLI version: {}", server::version()));
    } else if (name == "help") {
      for (const auto& [command, usage] : usage_table()) {
        print_line(fmt::format("{} {}", command, usage));
      }
    } else if (name == "history") {
      for (std::size_t at = lines_.size() - std::min(lines_.size(), history_lines_shown); at < lines_.size(); ++at) {
        print_line(fmt::format("{} - {}", first_number_ + at, lines_[at]));
      }
    } else if (name == "printwatches" && argument.empty()) {
      print_line(session_.prints_events() ? "printwatches is on" : "printwatches is off");
    } else if (name == "printwatches" && (argument == "on" || argument == "off")) {
      session_.set_prints_events(argument == "on");
    } else {
      return refusal();
    }
    return {};
  }

  Words complete_path(const std::string& text) {
    const std::size_t slash = text.rfind('/');
    const std::string parent = slash == 0 ? "/" : text.substr(0, slash);
    Words candidates;
    if (const auto children = session_.client().all_children(parent, {}, completion_call)) {
      for (const std::string& name : children->names) {
        if (name.starts_with(std::string_view(text).substr(slash + 1))) {
          candidates.push_back(child_path(parent, name));
        }
      }
    }
    std::ranges::sort(candidates);
    // If the only match has children, the first Tab completes its name and a second Tab appends a slash. Appending the
    // slash at once would leave an invalid path.
    if (candidates.size() == 1) {
      const auto stat = session_.client().exists(candidates[0], {}, completion_call);
      if (stat && *stat && (*stat)->num_children > 0) {
        return candidates[0] == text ? Words{text + "/"} : Words{candidates[0], candidates[0] + "/"};
      }
    }
    return candidates;
  }

  ShellSession& session_;
  std::deque<std::string> lines_;  // Recent lines, for the commands history and redo.
  std::size_t first_number_ = 0;   // The history number of lines_.front().
  std::size_t line_bytes_ = 0;     // The total size of lines_.
  bool has_quit_ = false;
  bool has_failed_ = false;
};

// A host name may have several addresses, of which the server listens on only one.
zk::Result<void> print_srvr_answer(const zk::Options& options) {
  const auto tls = client::TlsConnector::open(options.tls);
  const auto servers = tls ? client::resolve_servers(options.servers, *tls) : std::unexpected(tls.error());
  if (!servers) {
    return zk::error(zk::Code::bad_arguments, servers.error().message);
  }
  std::string tls_failure;
  for (const client::Destination& server : *servers) {
    if (const std::string answer = ask_word(server, "srvr", &tls_failure); !answer.empty()) {
      print_line(answer, Lines::keep);
      return flush_stdout();
    }
  }
  return zk::error(zk::Code::connection_loss,
                   tls_failure.empty() ? options.servers + " does not answer" : "TLS failed: " + tls_failure);
}

}  // namespace

int run_shell(const ShellOptions& given, const std::vector<std::string>& command) {
  zk::Result<zk::Options> options = with_client_configuration(given.connection, given.client_configuration);
  if (!options) {
    return report_failure("shell", options.error());
  }
  if (given.asks_srvr) {
    const zk::Result<void> printed = print_srvr_answer(*options);
    return printed ? 0 : report_failure("shell", printed.error());
  }
  options->allow_read_only = given.allow_read_only;
  ShellSession session(std::move(*options));
  zk::Result<void> result = session.open("");
  Interpreter interpreter(session);
  if (result && !command.empty()) {
    CommandLine words(command.size());
    std::ranges::transform(command, words.begin(), [](const std::string& text) { return Word{.text = text}; });
    interpreter.run_words(words);
    result = flush_stdout();
  } else if (result && ::isatty(STDIN_FILENO) != 0 && stdout_is_terminal()) {
    print_line("Type help for the commands. Tab completes commands and paths.");
    const auto completer = [&interpreter](const PartialWord& word) { return interpreter.complete(word); };
    result = interpreter.run(*terminal_input(session.notices(), completer));
  } else if (result) {
    result = interpreter.run(*script_input(session.notices()));
  }
  if (!result) {
    return report_failure("shell", result.error());
  }
  return interpreter.has_failed() ? 1 : 0;
}

}  // namespace quorate::cli::shell
