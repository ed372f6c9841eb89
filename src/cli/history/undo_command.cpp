#include "cli/history/undo_command.hpp"

#include <fmt/format.h>

#include "base/text.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/history/change_text.hpp"

namespace quorate::cli {

std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection) {
  std::string command = fmt::format("quorate undo {} --to {}", shell_word(scope.path), hex_id(scope.to));
  command += scope.through ? " --through " + hex_id(*scope.through) : "";
  command += scope.session ? " --session " + hex_id(*scope.session) : "";
  command += scope.only ? fmt::format(" --only {}", history::only_word(*scope.only)) : "";
  command += scope.moved_to.empty() ? "" : " --moved-to " + shell_word(scope.moved_to);
  if (!connection.servers.empty()) {
    command += " --server " + shell_word(connection.servers);
  } else if (connection.up_directory) {
    command += " --data-dir " + shell_word(*connection.up_directory);
  }
  return command;
}

void remind_of_login(std::string_view command, const ConnectionOptions& connection) {
  const SaslArguments& sasl = connection.sasl;
  if (!connection.auth.empty() || connection.tls.enabled || !sasl.user.empty() || !sasl.jaas.empty() || sasl.kerberos ||
      !sasl.keytab.empty()) {
    (void)flush_stdout();
    report(command, "add the login and TLS flags that you gave here to a printed command");
  }
}

}  // namespace quorate::cli
