#include "programs/cli/guard/definitions.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <quorate/queue.hpp>

#include "programs/cli/connect/flags.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/guard/guard.hpp"
#include "programs/cli/guard/queries.hpp"
#include "programs/cli/guard/wrappers.hpp"

namespace quorate::cli::guard {
namespace {

struct WrapperLine {
  WrapperOptions options;
  std::vector<std::string> stray;  // Arguments of COMMAND that were wrongly given before `--`.
  bool shows_status = false;
  bool watches = false;
  bool as_json = false;
};

std::shared_ptr<WrapperLine> add_path_and_connection(CLI::App& command, const std::vector<std::string>& wrapped,
                                                     const std::string& path_help) {
  auto line = std::make_shared<WrapperLine>();
  line->options.command = wrapped;
  command.add_option("PATH", line->options.path, path_help)->required()->type_name("");
  add_connection_flags(command, line->options.connection);
  return line;
}

void add_command_positional(CLI::App& command, WrapperLine& line) {
  command.add_option("COMMAND", line.stray, "The command and its arguments, after --")->type_name("");
}

void add_holding_flags(CLI::App& command, WrapperLine& line) {
  add_command_positional(command, line);
  CLI::Option* const once = command.add_flag("--try", line.options.is_try, "Exit with 124 instead of waiting");
  command.add_option("--timeout", line.options.timeout_ms, "Exit with 124 after waiting this many milliseconds")
      ->type_name("MS")
      ->check(CLI::Range(std::int64_t{1}, std::int64_t{1} << 40).description(""))
      ->excludes(once);
  command.add_flag("--no-kill", line.options.no_kill,
                   "Unsafe: let COMMAND run on after a loss, when somebody else may have taken over");
}

// Reports an error and returns false if COMMAND is missing, or is given with --status or --watch.
bool has_fitting_command(const std::string& name, const WrapperLine& line) {
  const bool needs_command = !line.shows_status && !line.watches;
  if (line.stray.empty() && line.options.command.empty() != needs_command && !(needs_command && line.as_json)) {
    return true;
  }
  report(name, !needs_command ? "--status and --watch run no command"
               : line.as_json ? "--json applies only to --status and --watch"
                              : "put the command after --, as in: quorate " + name + " PATH -- COMMAND ARGUMENT...");
  return false;
}

int run_lock_line(const std::string& name, const WrapperLine& line) {
  const WrapperOptions& options = line.options;
  if (!has_fitting_command(name, line)) {
    return exit_failed;
  }
  if (line.watches) {
    return watch_election(options.connection, options.path, line.as_json);
  }
  return line.shows_status ? print_contenders(name, options.connection, options.path, options.slots, line.as_json)
                           : run_locked(name, options);
}

void add_lock(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code) {
  CLI::App& command = *app.add_subcommand("lock", "Run a command while holding a distributed lock");
  const auto line = add_path_and_connection(command, wrapped, "The lock's znode; missing parents are created");
  add_holding_flags(command, *line);
  CLI::Option* const shared =
      command.add_flag("--shared", line->options.is_shared, "Take a read lock, which excludes only exclusive holders");
  command.add_option("--slots", line->options.slots, "Use a semaphore with N holders; all must give the same N")
      ->type_name("N")
      ->check(CLI::Range(1, 100'000).description(""))
      ->excludes(shared);
  command.add_option("--id", line->options.id, "What --status shows for this contender. Default: host:pid");
  command.add_flag("--status", line->shows_status, "Print the holders and waiters, and exit");
  command.add_flag("--json", line->as_json, "Print --status as JSON");
  command.callback([line, &exit_code] { exit_code = run_lock_line("lock", *line); });
}

void add_elect(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code) {
  CLI::App& command = *app.add_subcommand("elect", "Stand for election, and run a command while being the leader");
  const auto line = add_path_and_connection(command, wrapped, "The election's znode; missing parents are created");
  add_holding_flags(command, *line);
  command.add_option("--id", line->options.id, "The leader's record, such as its address. Default: host:pid");
  command.add_option("--on-gain", line->options.on_gain, "Shell command to run first; COMMAND starts if it succeeds");
  command.add_option("--on-loss", line->options.on_loss,
                     "Shell command to run when leadership has ended for any reason, after COMMAND is dead");
  CLI::Option* const status = command.add_flag("--status", line->shows_status, "Print the candidates, and exit");
  command.add_flag("--watch", line->watches, "Print the fence and record of each leader")->excludes(status);
  command.add_flag("--json", line->as_json, "Print --status as JSON, or --watch as one document a line");
  command.callback([line, &exit_code] { exit_code = run_lock_line("elect", *line); });
}

void add_queue(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code) {
  CLI::App& queue = *app.add_subcommand("queue", "Add items to a work queue, or process one");
  queue.require_subcommand(1);

  CLI::App& put = *queue.add_subcommand("put", "Add an item and print its name");
  const auto adding = add_path_and_connection(put, {}, "The queue's znode");
  const auto priority = std::make_shared<std::uint32_t>(zk::Queue::default_priority);
  put.add_option("DATA", adding->options.payload, "The item; - reads standard input")->required()->type_name("");
  put.add_option("--priority", *priority, "From 0 to 999; lower numbers are taken first")
      ->type_name("N")
      ->check(CLI::Range(0, 999).description(""))
      ->capture_default_str();
  put.callback([adding, priority, &exit_code] {
    exit_code = put_into_queue(adding->options.connection, adding->options.path, adding->options.payload, *priority);
  });

  CLI::App& take = *queue.add_subcommand(
      "take", "Wait for an item, pass it to a command's standard input, and delete it if the command succeeds");
  const auto line = add_path_and_connection(take, wrapped, "The queue's znode");
  add_holding_flags(take, *line);
  take.add_option("--max-attempts", line->options.max_attempts,
                  "Move an item to the queue PATH/failed after N attempts. Default: it keeps its place")
      ->type_name("N");
  CLI::Option* const delay =
      take.add_option(
              "--retry-delay", line->options.retry_delay_ms,
              "Skip a failed item for this many milliseconds, doubled with each attempt. Default: retry it at once")
          ->type_name("MS");
  line->options.max_retry_delay_ms = zk::QueueOptions{}.max_retry_delay.count();
  take.add_option("--max-retry-delay", line->options.max_retry_delay_ms, "The longest retry delay, at most 7 days")
      ->type_name("MS")
      ->needs(delay)
      ->capture_default_str();
  take.callback([line, &exit_code] {
    exit_code = has_fitting_command("queue take", *line) ? run_queue_take(line->options) : exit_failed;
  });
}

void add_register(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code) {
  CLI::App& command = *app.add_subcommand("register", "Register a service instance while a command runs");
  const auto line = add_path_and_connection(command, wrapped, "The service's znode; missing parents are created");
  command.add_option("ADDRESS", line->options.address, "HOST:PORT of the instance")->required()->type_name("");
  add_command_positional(command, *line);
  command.add_option("--id", line->options.id, "The name of the instance's znode. Default: a random UUID");
  command.add_option("--payload", line->options.payload, "Text to store in the record");
  command.callback([line, &exit_code] {
    exit_code = has_fitting_command("register", *line) ? run_registered(line->options) : exit_failed;
  });
}

}  // namespace

std::optional<std::vector<std::string>> cut_wrapped_command(int& count, char** arguments) {
  const std::vector<std::string> words(arguments, arguments + count);
  const bool wraps = count > 1 && (words[1] == "lock" || words[1] == "elect" || words[1] == "register" ||
                                   (count > 2 && words[1] == "queue" && words[2] == "take"));
  if (!wraps) {
    return std::nullopt;
  }
  const auto dashes = std::ranges::find(words, "--");
  count = static_cast<int>(dashes - words.begin());
  return std::vector<std::string>(dashes == words.end() ? dashes : dashes + 1, words.end());
}

void add_wrappers(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code) {
  add_lock(app, wrapped, exit_code);
  add_elect(app, wrapped, exit_code);
  add_queue(app, wrapped, exit_code);
  add_register(app, wrapped, exit_code);
}

}  // namespace quorate::cli::guard
