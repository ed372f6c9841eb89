#include "cli/play/routes.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "cli/play/isolation.hpp"
#include "cli/play/replay.hpp"
#include "lab/protocols.hpp"
#include "net/http/router.hpp"
#include "web/site.hpp"

namespace quorate::cli::play {
namespace {

namespace http = net::http;

constexpr unsigned replay_seconds_max = 30;

template <class Item>
lab::Fields name_and_summary(const Item& item) {
  lab::Fields fields;
  fields.add("name", item.name).add("summary", item.summary);
  return fields;
}

template <class Item, class Describe>
std::vector<lab::Fields> describe_each(const std::vector<Item>& items, Describe describe) {
  std::vector<lab::Fields> described(items.size());
  std::ranges::transform(items, described.begin(), describe);
  return described;
}

lab::Fields describe_scenario(const lab::BuiltInScenario& built_in) {
  const auto expects_violation = [](const lab::Scenario::Line& line) {
    return line.words.size() > 1 && line.words[0] == "expect" && line.words[1] == "violation";
  };
  lab::Fields fields;
  fields.add("name", built_in.name).add("summary", built_in.scenario.title);
  fields.add("variant", built_in.scenario.setup.variant);
  fields.add("violates", std::ranges::any_of(built_in.scenario.lines, expects_violation));
  return fields;
}

lab::Fields describe_protocol(const lab::Protocol& protocol) {
  const auto describe_parameter = [](const lab::Parameter& parameter) {
    return name_and_summary(parameter).add("values", parameter.values);
  };
  const auto describe_command = [](const lab::Command& command) {
    return name_and_summary(command).add("arguments", command.arguments);
  };
  lab::Fields fields = name_and_summary(protocol);
  fields.add("promises", protocol.promises).add("limits", protocol.limits);
  fields.add("servers_min", protocol.servers_min).add("servers_max", std::min(protocol.servers_max, run_servers_max));
  fields.add("invariants", describe_each(protocol.invariants, name_and_summary<lab::Named>));
  fields.add("variants", describe_each(protocol.variants, name_and_summary<lab::Named>));
  fields.add("parameters", describe_each(protocol.parameters, describe_parameter));
  fields.add("commands", describe_each(protocol.commands, describe_command));
  fields.add("scenarios", describe_each(lab::scenarios_of(protocol), describe_scenario));
  return fields;
}

http::Handler replay_handler(Result<std::string> (*work)(const RunRequest&)) {
  return [work](const http::Request& request, const http::Responder& responder) {
    if (!web::is_same_origin_json(request)) {
      responder.send(http::text_response(403, "the request must be JSON from the playground's own page\n"));
      return;
    }
    const auto parse_and_work = [&]() -> Result<std::string> {
      const auto run = parse_run_request(request.body);
      return run ? work(*run) : std::unexpected(run.error());
    };
    auto answer = run_isolated(parse_and_work, replay_seconds_max);
    if (answer) {
      responder.send(http::text_response(200, std::move(*answer)));
    } else {
      const Error& error = answer.error();
      responder.send(http::text_response(error.code == ErrorCode::invalid ? 400 : 503, error.message + "\n"));
    }
  };
}

}  // namespace

http::Handler playground_handler() {
  http::Router router;
  router.add("GET", "/", [](const http::Request& request, const http::Responder& responder) {
    responder.send(web::asset_response(request, "play.html"));
  });
  router.add("GET", "/assets/*", [](const http::Request& request, const http::Responder& responder) {
    responder.send(web::asset_response(request, request.path.substr(std::string_view("/assets/").size())));
  });
  router.add("GET", "/api/protocols", [](const http::Request& /*request*/, const http::Responder& responder) {
    const auto all = describe_each(lab::protocols(), describe_protocol);
    responder.send(http::json_response(200, lab::Fields().add("protocols", all).json()));
  });
  router.add("POST", "/api/trace", replay_handler(trace_run));
  router.add("POST", "/api/save", replay_handler(save_run));
  router.add("POST", "/api/search", replay_handler(search_violation));
  return [routes = std::move(router)](const http::Request& request, const http::Responder& responder) {
    if (web::has_known_host(request, {})) {
      routes.route(request, responder);
    } else {
      responder.send(http::text_response(403, "the playground answers only at localhost or an IP address\n"));
    }
  };
}

}  // namespace quorate::cli::play
