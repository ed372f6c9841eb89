#include "zookeeper/admin/cluster/traffic_view.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "support/base/generic/collect.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/hold_view.hpp"

namespace quorate::admin {
namespace {

constexpr std::size_t group_operations_max = 3;

std::string_view first_components(std::string_view path, std::uint64_t depth) {
  std::size_t end = depth == 0 ? path.size() : 0;
  for (; depth > 0 && end < path.size(); --depth) {
    end = path.find('/', end + 1);
  }
  return path.substr(0, end);
}

// Copies the name only if it is new.
auto& sum_named(auto& sums, std::string_view name) {
  const auto found = sums.find(name);
  return found != sums.end() ? found->second : sums[std::string(name)];
}

// Returns the sort key. The cost breaks ties.
std::pair<std::uint64_t, std::uint64_t> rank_of(const RequestCounts& counts, TrafficOrder order) {
  constexpr std::uint64_t bytes_a_request = 1024;
  constexpr std::uint64_t requests_a_handshake = 10;
  const std::uint64_t bytes = counts.bytes + counts.reply_bytes;
  const std::uint64_t handshakes = counts.new_sessions + counts.resumed_sessions;
  const std::uint64_t cost = ((counts.requests() + (handshakes * requests_a_handshake)) * bytes_a_request) + bytes;
  switch (order) {
    case TrafficOrder::requests:
      return {counts.requests(), cost};
    case TrafficOrder::bytes:
      return {bytes, cost};
    case TrafficOrder::sessions:
      return {handshakes, cost};
    default:
      return {cost, 0};
  }
}

// Ties go by key, so that rows do not swap places between two polls.
template <class Map, class Counts>
std::vector<const typename Map::value_type*> busiest_entries(const Map& sums, std::size_t rows, TrafficOrder order,
                                                             Counts counts_of) {
  std::vector<const typename Map::value_type*> all = vector_of(sums, [](const auto& entry) { return &entry; });
  rows = std::min(all.size(), rows);
  std::ranges::partial_sort(all, all.begin() + static_cast<std::ptrdiff_t>(rows), [&](const auto* a, const auto* b) {
    const auto first = rank_of(counts_of(a->second), order);
    const auto second = rank_of(counts_of(b->second), order);
    return first != second ? first > second : a->first < b->first;
  });
  all.resize(rows);
  return all;
}

template <class Row>
std::vector<Row> busiest_rows(const auto& sums, std::size_t rows, TrafficOrder order) {
  return vector_of(busiest_entries(sums, rows, order, std::identity()),
                   [](const auto* entry) { return Row{entry->first, entry->second}; });
}

std::vector<GroupTraffic> busiest_groups(const auto& groups, std::size_t rows, TrafficOrder order) {
  std::vector<GroupTraffic> busiest;
  for (const auto* entry : busiest_entries(groups, rows, order, [](const auto& group) { return group.counts; })) {
    busiest.push_back(
        {.name = entry->first,
         .counts = entry->second.counts,
         .operations = busiest_rows<OperationTraffic>(entry->second.operations, group_operations_max, order)});
  }
  return busiest;
}

void write_counts(JsonWriter& json, const RequestCounts& counts) {
  json.field("reads", counts.reads);
  json.field("writes", counts.writes);
  json.field("request_bytes", counts.bytes);
  json.field("reply_bytes", counts.reply_bytes);
  json.field("new_sessions", counts.new_sessions);
  json.field("resumed_sessions", counts.resumed_sessions);
}

void write_operation_rows(JsonWriter& json, const std::vector<OperationTraffic>& rows) {
  json.key("operations").begin_array();
  for (const OperationTraffic& row : rows) {
    json.begin_object();
    json.field("operation", row.name);
    write_counts(json, row.counts);
    json.end();
  }
  json.end();
}

void write_group_rows(JsonWriter& json, std::string_view list, std::string_view key,
                      const std::vector<GroupTraffic>& rows) {
  json.key(list).begin_array();
  for (const GroupTraffic& row : rows) {
    json.begin_object();
    json.text_or_null(key, row.name);
    write_counts(json, row.counts);
    write_operation_rows(json, row.operations);
    json.end();
  }
  json.end();
}

void write_path_rows(JsonWriter& json, const std::vector<PathTraffic>& rows, const Viewer& viewer) {
  RequestCounts hidden;
  json.key("paths").begin_array();
  for (const PathTraffic& row : rows) {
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
}

void write_session_rows(JsonWriter& json, const std::vector<SessionTraffic>& rows, const Survey& survey,
                        const Viewer& viewer) {
  json.key("clients").begin_array();
  const ClientReport none;
  for (const SessionTraffic& row : rows) {
    const ClientReport* found = latest_client(survey, row.session);
    const ClientReport& client = found != nullptr ? *found : none;
    json.begin_object();
    json.field("session", hex_id(raw(row.session)));
    server_field(json, "server", client.server);
    client_fields(json, client.address, client.identities, viewer);
    write_counts(json, row.counts);
    json.end();
  }
  json.end();
}

}  // namespace

void TrafficSum::add(const TrafficKeys& keys, std::uint64_t depth, const RequestCounts& counts) {
  total_.add(counts);
  ++samples_;
  if (keys.session != SessionId{}) {  // A read over HTTP has no session.
    sessions_[keys.session].add(counts);
  }
  sum_named(operations_, keys.operation).add(counts);
  if (!keys.path.empty()) {
    sum_named(paths_, first_components(keys.path, depth)).add(counts);
  }
  add_to_groups(keys, counts);
}

void TrafficSum::add_to_groups(const TrafficKeys& keys, const RequestCounts& counts) {
  const auto add_to = [&](Group& group) {
    group.counts.add(counts);
    if (!keys.operation.empty()) {
      sum_named(group.operations, keys.operation).add(counts);
    }
  };
  add_to(sum_named(addresses_, keys.ip));
  if (keys.identities.empty()) {
    add_to(identities_[""]);
  }
  // Two digest logins of one user with different passwords have the same name.
  std::vector<std::string_view> counted;
  for (std::string_view rest = keys.identities; !rest.empty();) {
    if (const std::string_view name = take_field(rest, '\n'); std::ranges::count(counted, name) == 0) {
      add_to(sum_named(identities_, counted.emplace_back(name)));
    }
  }
}

void TrafficSum::add(const TrafficReport& report) {
  const auto add_operations = [](Sums& sums, const std::vector<OperationTraffic>& rows) {
    for (const OperationTraffic& row : rows) {
      sums[row.name].add(row.counts);
    }
  };
  const auto add_groups = [&](Groups& groups, const std::vector<GroupTraffic>& rows) {
    for (const GroupTraffic& row : rows) {
      Group& group = groups[row.name];
      group.counts.add(row.counts);
      add_operations(group.operations, row.operations);
    }
  };
  total_.add(report.total);
  samples_ += report.samples;
  for (const PathTraffic& row : report.paths) {
    paths_[row.path].add(row.counts);
  }
  for (const SessionTraffic& row : report.sessions) {
    sessions_[row.session].add(row.counts);
  }
  add_operations(operations_, report.operations);
  add_groups(addresses_, report.addresses);
  add_groups(identities_, report.identities);
}

TrafficReport TrafficSum::busiest(std::size_t rows, TrafficOrder order) const {
  return {.total = total_,
          .samples = samples_,
          .paths = busiest_rows<PathTraffic>(paths_, rows, order),
          .sessions = busiest_rows<SessionTraffic>(sessions_, rows, order),
          .has_groups = true,
          .operations = busiest_rows<OperationTraffic>(operations_, rows, order),
          .addresses = busiest_groups(addresses_, rows, order),
          .identities = busiest_groups(identities_, rows, order)};
}

JsonWriter traffic_json(const Survey& survey, std::int64_t window_ms, std::size_t limit, TrafficOrder order,
                        const Viewer& viewer) {
  JsonWriter json;
  survey_fields(json, survey);
  TrafficSum sum;
  for (const MemberAnswer& answer : survey.members) {
    sum.add(answer.report.traffic);
  }
  const TrafficReport traffic = sum.busiest(limit, order);
  json.field("window_ms", window_ms);
  json.field("samples", traffic.samples);
  json.key("total").begin_object();
  write_counts(json, traffic.total);
  json.end();
  write_holds(json, survey, viewer);
  write_path_rows(json, traffic.paths, viewer);
  write_session_rows(json, traffic.sessions, survey, viewer);
  write_operation_rows(json, traffic.operations);
  write_group_rows(json, "addresses", "address", traffic.addresses);
  if (viewer.sees_identities) {
    write_group_rows(json, "identities", "identity", traffic.identities);
  } else {
    json.field("identities", nullptr);
  }
  return json;
}

}  // namespace quorate::admin
