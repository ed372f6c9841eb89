#include <memory>
#include <string>
#include <sys/resource.h>
#include <utility>
#include <vector>

#include "admin/probes.hpp"
#include "admin/prometheus.hpp"
#include "net/clock.hpp"
#include "server/admin/http/admin_router.hpp"
#include "server/process/process_facts.hpp"

namespace quorate::server {

using net::http::Request;
using net::http::Responder;

namespace {

std::vector<std::string> all_parameters(const Request& request, std::string_view name) {
  std::vector<std::string> values;
  for (const net::http::Field& field : request.query) {
    if (field.name == name) {
      values.push_back(field.value);
    }
  }
  return values;
}

// `constant` has what does not change while the process runs.
admin::ProcessStatus measure_process(admin::ProcessStatus constant) {
  rusage usage{};
  rlimit files{};
  (void)::getrusage(RUSAGE_SELF, &usage);
  (void)::getrlimit(RLIMIT_NOFILE, &files);
  constant.cpu_seconds = static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
  constant.resident_bytes = resident_bytes();
  constant.open_files = open_descriptors();
  constant.files_max = files.rlim_cur;
  return constant;
}

void add_metrics_route(AdminRouter& router) {
  const auto exporter = std::make_shared<admin::PrometheusExporter>();
  const admin::ProcessStatus process{.start_seconds = raw(net::wall_now()) / 1000,
                                     .memory_limit_bytes = usable_memory()};
  router.add_to_all_ports("/metrics", [&router, exporter, process](const Request& request, const Responder& responder) {
    const auto answer = [exporter, process, responder,
                         wanted = all_parameters(request, "name[]")](const admin::Snapshot& snapshot) {
      responder.send({.content_type = "text/plain; version=0.0.4; charset=utf-8",
                      .body = exporter->scrape(snapshot, measure_process(process), wanted, net::monotonic_now())});
    };
    router.with_status({.metrics = true, .directories = true}, answer);
  });
}

void add_probe_route(AdminRouter& router, const std::string& path, admin::Probe probe) {
  router.add_to_all_ports(path, [&router, probe](const Request& request, const Responder& responder) {
    admin::Verdict verdict =
        admin::run_probe(probe, router.loop().vitals(net::monotonic_now()), all_parameters(request, "exclude"),
                         request.parameter("verbose").has_value());
    responder.send(net::http::text_response(verdict.has_passed ? 200 : 503, std::move(verdict.text)));
  });
}

}  // namespace

void add_monitoring_routes(AdminRouter& router) {
  add_metrics_route(router);
  add_probe_route(router, "/livez", admin::Probe::liveness);
  add_probe_route(router, "/readyz", admin::Probe::readiness);
  add_probe_route(router, "/startupz", admin::Probe::startup);
}

}  // namespace quorate::server
