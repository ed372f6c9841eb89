#include "programs/cli/bench_report.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>

#include "support/base/histogram.hpp"
#include "zookeeper/wire/zookeeper/errors.hpp"

namespace quorate::cli {

namespace {

using client::load::Kind;
using client::load::kind_count;
using client::load::kind_name;

constexpr double busy_mark = 0.9;

double per(double amount, std::uint64_t count) {
  return count == 0 ? 0.0 : amount / static_cast<double>(count);
}

JsonWriter latency_json(const Histogram& latency_us) {
  return JsonWriter(JsonStyle::indented)
      .field("max_us", latency_us.maximum())
      .field("mean_us", per(static_cast<double>(latency_us.sum()), latency_us.count()))
      .field("operations", latency_us.count())
      .field("p50_us", latency_us.percentile(0.50))
      .field("p90_us", latency_us.percentile(0.90))
      .field("p99_9_us", latency_us.percentile(0.999))
      .field("p99_us", latency_us.percentile(0.99));
}

// Writes nothing for an empty map.
template <class Value>
void object_field(JsonWriter& json, std::string_view name, const std::map<std::string, Value>& members) {
  JsonWriter object(JsonStyle::indented);
  for (const auto& [key, value] : members) {
    object.field(key, value);
  }
  if (!members.empty()) {
    json.field(name, object);
  }
}

std::string row(std::string_view name, const Histogram& latency_us, double seconds) {
  return fmt::format("{:<10} {:>11} {:>11.0f} {:>9} {:>9} {:>9} {:>9} {:>9}\n", name, latency_us.count(),
                     static_cast<double>(latency_us.count()) / seconds, describe_us(latency_us.percentile(0.50)),
                     describe_us(latency_us.percentile(0.90)), describe_us(latency_us.percentile(0.99)),
                     describe_us(latency_us.percentile(0.999)), describe_us(latency_us.maximum()));
}

Histogram all_kinds(const client::load::LoadResult& load) {
  Histogram all;
  for (const Histogram& histogram : load.latency_us) {
    all.merge(histogram);
  }
  return all;
}

std::string describe_failures(const Measured& measured) {
  std::string text = fmt::format("failed: {}", measured.load.failures());
  for (const auto& [error, times] : measured.load.errors) {
    text += fmt::format("; {} times {}", times, wire::describe_error(error));
  }
  if (measured.load.wrong > 0) {
    text += fmt::format("; {} wrong answers, the first: {}", measured.load.wrong, measured.load.first_wrong);
  }
  if (measured.losses.count > 0) {
    text += fmt::format("; {} connections lost with {} operations in flight, the first because {}",
                        measured.losses.count, measured.load.lost, measured.losses.first_reason);
  }
  return text + "\n";
}

}  // namespace

std::string describe_us(std::uint64_t microseconds) {
  const auto value = static_cast<double>(microseconds);
  if (value < 1e3) {
    return fmt::format("{} us", microseconds);
  }
  return value < 1e6 ? fmt::format("{:.3g} ms", value / 1e3) : fmt::format("{:.3g} s", value / 1e6);
}

void Measured::merge(const Measured& other) {
  load.merge(other.load);
  seconds = std::max(seconds, other.seconds);
  client_cpu_us += other.client_cpu_us;
  client_busy = std::max(client_busy, other.client_busy);
  if (!server_before) {
    server_before = other.server_before;
  }
  if (!server_after) {
    server_after = other.server_after;
  }
  behind += other.behind;
  losses.first_reason = losses.count == 0 ? other.losses.first_reason : losses.first_reason;
  losses.count += other.losses.count;
}

std::optional<double> Measured::server_busy() const {
  if (!server_before || !server_after || seconds <= 0.0) {
    return std::nullopt;
  }
  return static_cast<double>(server_after->cpu_us - server_before->cpu_us) / 1e6 / seconds;
}

bool Measured::is_bounded_by_client() const {
  return client_busy > busy_mark && server_busy().value_or(0.0) < busy_mark;
}

std::string describe(const Measured& measured) {
  std::string text = fmt::format("{:<10} {:>11} {:>11} {:>9} {:>9} {:>9} {:>9} {:>9}\n", "operation", "count", "ops/s",
                                 "p50", "p90", "p99", "p99.9", "max");
  int kinds = 0;
  for (std::size_t kind = 0; kind < kind_count; ++kind) {
    if (const Histogram& latency_us = measured.load.latency_us[kind]; latency_us.count() > 0) {
      text += row(kind_name(static_cast<Kind>(kind)), latency_us, measured.seconds);
      ++kinds;
    }
  }
  const Histogram all = all_kinds(measured.load);
  if (kinds != 1) {
    text += row("all", all, measured.seconds);
  }
  text += fmt::format("client: {:.2f} us of CPU an operation, busiest thread {:.0f} % busy\n",
                      per(static_cast<double>(measured.client_cpu_us), all.count()), measured.client_busy * 100);
  if (const std::optional<double> busy = measured.server_busy()) {
    text += fmt::format("server: {:.2f} us of CPU an operation, {:.2f} cores busy, {:.1f} MB resident\n",
                        per(*busy * measured.seconds * 1e6, all.count()), *busy,
                        static_cast<double>(measured.server_after->resident_bytes) / 1e6);
  }
  text += describe_failures(measured);
  if (measured.behind > 0) {
    text += fmt::format("the target rate was not reached: {} scheduled operations never started\n", measured.behind);
  }
  if (measured.is_bounded_by_client()) {
    text += "(!) limited by the load generator, not by the server: add --threads\n";
  }
  return text;
}

JsonWriter to_json(const Measured& measured) {
  const Histogram all = all_kinds(measured.load);
  std::map<std::string, JsonWriter> kinds;
  for (std::size_t kind = 0; kind < kind_count; ++kind) {
    if (const Histogram& latency_us = measured.load.latency_us[kind]; latency_us.count() > 0) {
      kinds.emplace(kind_name(static_cast<Kind>(kind)), latency_json(latency_us));
    }
  }
  std::map<std::string, std::uint64_t> errors;
  for (const auto& [error, times] : measured.load.errors) {
    errors[wire::describe_error(error)] = times;
  }
  JsonWriter json(JsonStyle::indented);
  json.field("all", latency_json(all)).field("behind", measured.behind);
  json.field("bounded_by_client", measured.is_bounded_by_client());
  json.key("client").begin_object();
  json.field("busy", measured.client_busy);
  json.field("cpu_us_per_operation", per(static_cast<double>(measured.client_cpu_us), all.count())).end();
  json.field("connections_lost", measured.losses.count);
  object_field(json, "errors", errors);
  json.field("failed", measured.load.failures());
  object_field(json, "kinds", kinds);
  json.field("lost", measured.load.lost).field("operations", all.count());
  json.field("operations_per_second", static_cast<double>(all.count()) / measured.seconds);
  json.field("seconds", measured.seconds);
  if (const std::optional<double> busy = measured.server_busy()) {
    json.key("server").begin_object();
    json.field("cores_busy", *busy).field("cpu_us_per_operation", per(*busy * measured.seconds * 1e6, all.count()));
    json.field("resident_bytes", measured.server_after->resident_bytes);
    json.field("resident_bytes_before", measured.server_before->resident_bytes).end();
  }
  return json.field("wrong", measured.load.wrong);
}

std::string describe(const client::load::WatchResult& result, std::size_t watchers) {
  std::string text = fmt::format("{} watchers, {} changes\n{:<22} {:>9} {:>9} {:>9} {:>9}\n", watchers,
                                 result.all_us.count(), "from the change until", "p50", "p90", "p99", "max");
  const auto line = [&](std::string_view name, const Histogram& latency_us) {
    text += fmt::format("{:<22} {:>9} {:>9} {:>9} {:>9}\n", name, describe_us(latency_us.percentile(0.50)),
                        describe_us(latency_us.percentile(0.90)), describe_us(latency_us.percentile(0.99)),
                        describe_us(latency_us.maximum()));
  };
  line("first notification", result.first_us);
  line("last notification", result.all_us);
  return text;
}

JsonWriter to_json(const client::load::WatchResult& result) {
  return JsonWriter(JsonStyle::indented)
      .field("all", latency_json(result.all_us))
      .field("each", latency_json(result.each_us))
      .field("first", latency_json(result.first_us));
}

}  // namespace quorate::cli
