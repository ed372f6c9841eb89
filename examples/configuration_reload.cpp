// A daemon that reloads its configuration, a number of workers, whenever it changes, and keeps the last good one. An
// empty line of input shows the value in use. Any other line is published, unless somebody else has changed it first.

#include <quorate/configuration.hpp>

#include "example.hpp"

zk::Result<void> validate(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos) {
    return zk::error(zk::Code::bad_data, "not a number");
  }
  return {};
}

int main() {
  const zk::Client client = connect_to();
  const zk::Configuration workers(client, "/examples/workers",
                                  {.validate = validate,
                                   .on_change = [](const auto& value) { say("reloaded " + value.bytes); },
                                   .on_error = [](const zk::Error& error) { say("ignored: " + error.message); }});
  for (std::string line; std::getline(std::cin, line);) {
    const zk::ConfigurationValue value = must(workers.get());
    if (line.empty()) {
      say("using " + value.bytes + (value.stale_since ? " without a connection" : ""));
    } else if (const auto published = workers.publish(line, value.version); !published) {
      say("not published: " + published.error().message);
    }
  }
}
