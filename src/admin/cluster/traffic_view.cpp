#include "admin/cluster/traffic_view.hpp"

#include <algorithm>
#include <vector>

#include "base/json_writer.hpp"
#include "base/text.hpp"

namespace quorate::admin {
namespace {

std::string_view first_components(std::string_view path, std::uint64_t depth) {
  std::size_t end = depth == 0 ? path.size() : 0;
  for (; depth > 0 && end < path.size(); --depth) {
    end = path.find('/', end + 1);
  }
  return path.substr(0, end);
}

// Ties go by key, so that rows do not swap places between two polls.
template <class Row, class Key>
std::vector<Row> busiest_rows(const auto& sums, Key Row::* name, std::size_t rows) {
  std::vector<Row> all;
  all.reserve(sums.size());
  for (const auto& [key, counts] : sums) {
    all.push_back({key, counts});
  }
  std::ranges::sort(all, [name](const Row& a, const Row& b) {
    return a.counts.requests() != b.counts.requests() ? a.counts.requests() > b.counts.requests() : a.*name < b.*name;
  });
  all.resize(std::min(all.size(), rows));
  return all;
}

void write_counts(JsonWriter& json, const RequestCounts& counts) {
  json.field("reads", counts.reads);
  json.field("writes", counts.writes);
  json.field("request_bytes", counts.bytes);
}

}  // namespace

void TrafficSum::add(std::string_view path, std::uint64_t depth, SessionId session, const RequestCounts& counts) {
  total_.add(counts);
  ++samples_;
  sessions_[session].add(counts);
  if (!path.empty()) {
    paths_[std::string(first_components(path, depth))].add(counts);
  }
}

void TrafficSum::add(const TrafficReport& report) {
  total_.add(report.total);
  samples_ += report.samples;
  for (const PathTraffic& row : report.paths) {
    paths_[row.path].add(row.counts);
  }
  for (const SessionTraffic& row : report.sessions) {
    sessions_[row.session].add(row.counts);
  }
}

TrafficReport TrafficSum::busiest(std::size_t rows) const {
  return {.total = total_,
          .samples = samples_,
          .paths = busiest_rows(paths_, &PathTraffic::path, rows),
          .sessions = busiest_rows(sessions_, &SessionTraffic::session, rows)};
}

JsonWriter traffic_json(const Survey& survey, std::int64_t window_ms, std::size_t limit, const Viewer& viewer) {
  TrafficSum sum;
  for (const MemberAnswer& answer : survey.members) {
    sum.add(answer.report.traffic);
  }
  const TrafficReport traffic = sum.busiest(limit);
  JsonWriter json;
  survey_fields(json, survey);
  json.field("window_ms", window_ms);
  json.field("samples", traffic.samples);
  json.key("total").begin_object();
  write_counts(json, traffic.total);
  json.end();
  RequestCounts hidden;
  json.key("paths").begin_array();
  for (const PathTraffic& row : traffic.paths) {
    if (!viewer.sees_path(row.path)) {
      hidden.add(row.counts);
      continue;
    }
    json.begin_object();
    json.field("path", row.path);
    write_counts(json, row.counts);
    json.end();
  }
  json.end();
  json.key("hidden").begin_object();
  write_counts(json, hidden);
  json.end();
  json.key("clients").begin_array();
  const ClientReport none;
  for (const SessionTraffic& row : traffic.sessions) {
    const ClientReport* found = latest_client(survey, row.session);
    const ClientReport& client = found != nullptr ? *found : none;
    json.begin_object();
    json.field("session", hex_id(raw(row.session)));
    server_field(json, "server", client.server);
    client_fields(json, client.address, client.identities, viewer);
    write_counts(json, row.counts);
    json.end();
  }
  return json;
}

}  // namespace quorate::admin
