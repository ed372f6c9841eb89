#pragma once

// Command-line flags for the server's settings, generated from the table that is also used to read zoo.cfg.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "programs/server/config/config.hpp"

namespace CLI {
class App;
}

namespace quorate::cli {

// The command-line arguments that concern the configuration. The parser fills them in.
struct ConfigArguments {
  std::string config_path;               // --config, or the one positional argument.
  std::vector<std::string> positional;   // ZooKeeper's form: FILE, or clientPort dataDir [tickTime [maxClientCnxns]].
  std::vector<std::string> assignments;  // --set NAME=VALUE
  // The value of each active setting's flag, if given, in the order of server::settings().
  std::vector<std::optional<std::string>> flag_values;
  std::string listen;  // --listen [HOST:]PORT
};

std::shared_ptr<ConfigArguments> add_config_arguments(CLI::App& command);

// Reads the configuration that the arguments ask for.
server::ConfigReading read_configuration(const ConfigArguments& arguments);

}  // namespace quorate::cli
