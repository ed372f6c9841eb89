#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>

#include "programs/server/admin_port/http/admin_router.hpp"
#include "programs/server/process/logging.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/commands.hpp"
#include "zookeeper/http_api/routes/json_fault.hpp"

namespace quorate::server {
namespace {

constexpr std::string_view shed_name = "shed_connections";
constexpr std::uint64_t whole_percent = 100;

// Chooses connections at even distances from a random start. Unlike a draw for each connection, that misses the wanted
// share by less than one.
struct SheddingSample {
  std::uint64_t percentage = 0;
  std::uint64_t start = 0;  // It is below 100.
  std::uint64_t seen = 0;

  [[nodiscard]] std::uint64_t chosen() const { return (start + (seen * percentage)) / whole_percent; }
  bool takes_next() {
    const std::uint64_t before = chosen();
    ++seen;
    return chosen() > before;
  }
};

// The first three errors have ZooKeeper's words. Like ZooKeeper, this takes the number in a string too.
Result<std::uint64_t> read_percentage(const net::http::Request& request) {
  constexpr std::size_t body_bytes_max = 1024;
  if (request.body.empty()) {
    return failure(ErrorCode::invalid, R"(Request body is required, such as {"percentage": 25})");
  }
  const auto body =
      request.body.size() > body_bytes_max ? nlohmann::json() : nlohmann::json::parse(request.body, nullptr, false);
  if (const std::string fault = body.is_discarded() ? http_api::json_fault(request.body) : ""; !fault.empty()) {
    return failure(ErrorCode::invalid, fault + R"( Send JSON such as {"percentage": 25})");
  }
  const auto given = body.find("percentage");
  if (given == body.end()) {
    return failure(ErrorCode::invalid, R"(Missing required field: percentage. Send JSON such as {"percentage": 25})");
  }
  const auto percentage = parse_number<std::uint64_t>(given->is_string() ? given->get<std::string>() : given->dump());
  if (!percentage || *percentage > whole_percent) {
    return failure(ErrorCode::invalid, "Percentage must be between 0 and 100, and a whole number");
  }
  if (body.size() > 1) {
    return failure(ErrorCode::invalid, "The only field is percentage");
  }
  return *percentage;
}

void shed_connections(LoopView& loop, std::uint64_t percentage, const net::http::Responder& responder) {
  const auto sample = std::make_shared<SheddingSample>(
      SheddingSample{.percentage = percentage, .start = host::true_random() % whole_percent});
  const auto shed = [sample](replica::Front& front) { front.shed([&sample] { return sample->takes_next(); }); };
  loop.admin.visit_fronts(shed, [sample, responder, self = loop.directory.identity()] {
    if (sample->percentage > 0) {
      log_info(fmt::format("Shed {} out of {} connections ({}%). Their sessions stay, but ClickHouse opens a new one",
                           sample->chosen(), sample->seen, sample->percentage));
    }
    JsonWriter json;
    json.field("connections_shed", sample->chosen()).field("percentage_requested", sample->percentage);
    json.field("server_id", raw(self.node))
        .field("cluster_id", hex_digits(self.cluster_high) + hex_digits(self.cluster_low));
    responder.send(command_response(shed_name, json));
  });
}

}  // namespace

void add_shed_command(AdminRouter& router) {
  const auto handler = [&router](const net::http::Request& request, const net::http::Responder& responder) {
    const Result<std::uint64_t> percentage = read_percentage(request);
    if (!percentage) {
      responder.send(command_response(shed_name, 400, percentage.error().message));
      return;
    }
    router.with_status({}, [&router, responder, percentage = *percentage](const admin::Snapshot& snapshot) {
      // Resuming a session is a write. If that is not possible now, a client could lose its session.
      const admin::DegradationStatus& degradation = snapshot.server.degradation;
      if (snapshot.server.serving && degradation.level >= std::to_underlying(replica::Degradation::read_only)) {
        responder.send(
            command_response(shed_name, 503, fmt::format("This server is {}, so nothing was shed", degradation.name)));
      } else if (!snapshot.server.serving || !router.loop().post([responder, percentage](LoopView& loop) {
                   shed_connections(loop, percentage, responder);
                 })) {
        responder.send(command_response(shed_name, 503, admin::not_serving_error));
      }
    });
  };
  router.add_command(
      {.names = {shed_name, "shed"}, .method = "POST", .access = Access::super_user, .handler = handler});
}

}  // namespace quorate::server
