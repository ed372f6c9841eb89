#include "programs/cli/history/undo_command.hpp"

#include <fmt/format.h>

#include "programs/cli/connect/terminal.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/text.hpp"
#include "zookeeper/history/entry_reader.hpp"

namespace quorate::cli {
namespace {

std::string cluster_flags(const ConnectionOptions& connection) {
  if (!connection.servers.empty()) {
    return " --server " + shell_word(connection.servers);
  }
  return connection.up_directory ? " --data-dir " + shell_word(*connection.up_directory) : "";
}

}  // namespace

std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection) {
  std::string command = fmt::format("quorate undo {} --to {}", shell_word(scope.path), hex_id(scope.to));
  command += scope.through ? " --through " + hex_id(*scope.through) : "";
  command += scope.session.is_known() ? " --session " + scope.session.text() : "";
  command += scope.only ? fmt::format(" --only {}", history::kind_word(*scope.only)) : "";
  command += scope.moved_to.empty() ? "" : " --moved-to " + shell_word(scope.moved_to);
  return command + cluster_flags(connection);
}

std::string open_command(const history::UndoScope& entry, const ConnectionOptions& connection) {
  return fmt::format("quorate history -R {} --since {} --until {}{} --open{}", shell_word(entry.path), hex_id(entry.to),
                     hex_id(entry.through.value_or(0)),
                     entry.session.is_known() ? " --session " + entry.session.text() : "", cluster_flags(connection));
}

zk::Result<history::Session> session_flag(const std::optional<std::string>& text) {
  if (const std::optional<history::Session> session = text ? history::Session::parse(*text) : history::Session()) {
    return *session;
  }
  return zk::error(zk::Code::bad_arguments,
                   "--session takes a session id in hexadecimal, such as 0x100000000000002, or a token that "
                   "quorate history has printed");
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
