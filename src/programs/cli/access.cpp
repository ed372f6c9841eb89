// The command line of quorate access.

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "programs/cli/access/commands.hpp"
#include "programs/cli/commands.hpp"
#include "programs/cli/connect/flags.hpp"

namespace quorate::cli {
namespace {

struct AccessArguments : grants::AccessOptions {
  std::string right;
  bool removes = false;
};

int run_access(const std::string& verb, const AccessArguments& given) {
  using enum tree::AccessRule::Kind;
  if (verb == "history") {
    return grants::run_history(given);
  }
  if (verb == "list" || verb == "check") {
    return verb == "list" ? grants::run_list(given) : grants::run_check(given);
  }
  if (verb == "grant" || verb == "remove") {
    return grants::run_change(given, given.right == "write" ? writes : reads, verb == "remove");
  }
  if (verb == "close" || verb == "open") {
    return grants::run_change(given, closed, verb == "open");
  }
  if (verb == "operator") {
    return grants::run_change(given, operates, given.removes);
  }
  if (given.identity.empty() == given.certificate.empty()) {
    throw CLI::ValidationError("give either an identity or --certificate");
  }
  return grants::run_change(given, revoked, verb == "reinstate");
}

}  // namespace

void add_access(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("access", "Grant access to subtrees, name operators, and revoke identities");
  const auto given = std::make_shared<AccessArguments>();
  add_connection_flags(*command, given->connection);
  command->require_subcommand(1);
  command->fallthrough();  // Accept these options after the subcommand too.
  const auto add = [&](const char* name, const char* help) {
    CLI::App* verb = command->add_subcommand(name, help);
    verb->add_flag("--json", given->as_json, "Print JSON");
    return verb;
  };
  add("list", "List the grants, closed paths, operators and revocations");
  add("history", "List who has changed the rules, newest first");
  CLI::App* check = add("check", "Explain what an identity may do at a path");
  CLI::App* grant = add("grant", "Let an identity read or write a subtree. All who have no grant for it lose access");
  CLI::App* remove = add("remove", "Remove a grant. Its subtree stays guarded");
  CLI::App* close = add("close", "Guard a subtree, so that it can be used only with a grant");
  CLI::App* open = add("open", "Take back a close");
  CLI::App* promote = add("operator", "Let an identity do all that the super user may");
  CLI::App* revoke = add("revoke", "Shut out an identity or one certificate, and end its sessions");
  CLI::App* reinstate = add("reinstate", "Take back a revocation");
  for (CLI::App* verb : {check, grant, remove, promote, revoke, reinstate}) {
    verb->add_option("identity", given->identity,
                     "x509:SUBJECT, sasl:NAME or digest:USER:HASH. A grant can also name anyone")
        ->required(verb != revoke && verb != reinstate);
  }
  grant->add_option("right", given->right, "Writing includes reading, and changing ACLs")
      ->required()
      ->check(CLI::IsMember({"read", "write"}));
  for (CLI::App* verb : {check, grant, remove, close, open}) {
    verb->add_option("path", given->path, "A path, which need not exist")->required();
  }
  for (CLI::App* verb : {grant, remove, close, open, promote, revoke, reinstate}) {
    verb->add_flag("--dry-run", given->is_dry_run, "Only name the connected clients that would lose access");
  }
  promote->add_flag("--remove", given->removes, "Make it an ordinary identity again");
  for (CLI::App* verb : {revoke, reinstate}) {
    verb->add_option("--certificate", given->certificate, "Only the certificate in this PEM file")->type_name("FILE");
  }
  command->final_callback(
      [given, command, &exit_code] { exit_code = run_access(command->get_subcommands().front()->get_name(), *given); });
}

}  // namespace quorate::cli
