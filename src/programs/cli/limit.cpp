// The command line of quorate limit.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <fmt/format.h>
#include <memory>
#include <string>

#include "programs/cli/caps/commands.hpp"
#include "programs/cli/commands.hpp"
#include "programs/cli/connect/flags.hpp"
#include "support/base/text.hpp"

namespace quorate::cli {
namespace {

void add_cap_target_flags(CLI::App& command, replica::Cap& cap, int& targets) {
  const auto add = [&](const char* name, replica::CapScope scope, const char* type, const char* help) {
    const auto choose = [&cap, &targets, scope](const std::string& target) {
      cap.scope = scope;
      cap.target = target;
      ++targets;
    };
    command.add_option_function<std::string>(name, choose, help)->type_name(type);
  };
  add("--identity", replica::CapScope::identity, "ID",
      "The clients that log in as digest:USER, sasl:NAME or x509:SUBJECT");
  add("--address", replica::CapScope::address, "RANGE", "The clients in an IPv4 or IPv6 range, such as 10.8.0.0/16");
  add("--subtree", replica::CapScope::subtree, "PATH", "The requests for a znode and all below it");
}

// Adds a flag that takes a rate. The number is parsed here, because CLI11 would read 010 as octal.
void add_cap_rate_flag(CLI::App& command, const char* name, std::uint64_t& into, bool has_units, const char* help) {
  const auto take = [name, &into, has_units](const std::string& text) {
    into = (has_units ? caps::parse_byte_rate(text) : parse_number<std::uint64_t>(text)).value_or(0);
    if (into == 0 || into > replica::cap_rate_max) {
      throw CLI::ValidationError(name, fmt::format("a rate is a whole number from 1 to {}{}", replica::cap_rate_max,
                                                   has_units ? ", which may be given in K, M or G" : ""));
    }
  };
  command.add_option_function<std::string>(name, take, help)->type_name("N");
}

}  // namespace

void add_limit(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("limit", "Cap the rate of an identity, an address range or a subtree");
  const auto options = std::make_shared<caps::LimitOptions>();
  const auto targets = std::make_shared<int>(0);
  add_connection_flags(*command, options->connection);
  command->require_subcommand(1);
  command->fallthrough();  // Accept these options after the subcommand too.
  CLI::App* set = command->add_subcommand("set", "Set a cap, or replace all of its rates. It needs the super user");
  CLI::App* list = command->add_subcommand("list", "List the caps, and the clients that they are holding");
  CLI::App* remove = command->add_subcommand("remove", "Remove a cap. It needs the super user");
  add_cap_target_flags(*set, options->cap, *targets);
  add_cap_target_flags(*remove, options->cap, *targets);
  replica::CapRates& rates = options->cap.rates;
  add_cap_rate_flag(*set, "--requests", rates.requests, false, "Requests a second, on each server");
  add_cap_rate_flag(*set, "--bytes", rates.bytes, true,
                    "Bytes of requests and replies a second, on each server. K, M and G are powers of 1024");
  add_cap_rate_flag(*set, "--sessions", rates.sessions, false,
                    "New sessions a second, on each server. Needs --address");
  for (CLI::App* verb : {set, list, remove}) {
    verb->add_flag("--json", options->as_json, "Print JSON");
  }
  command->final_callback([options, targets, set, list, &exit_code] {
    if (!list->parsed() && *targets != 1) {
      throw CLI::ValidationError("give exactly one of --identity, --address and --subtree");
    }
    exit_code = list->parsed() ? caps::run_list(*options)
                               : (set->parsed() ? caps::run_set(*options) : caps::run_remove(*options));
  });
}

}  // namespace quorate::cli
