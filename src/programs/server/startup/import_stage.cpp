#include "programs/server/startup/import_stage.hpp"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "programs/server/peers/peer_options.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/startup/import.hpp"
#include "replicated_log/host/posix/founding_lane.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/migrate/agreement.hpp"

namespace quorate::server {

namespace {

std::unexpected<StartFailure> import_failed(const Error& error) {
  const ExitCode code = error.code == ErrorCode::corrupt ? ExitCode::damaged_data : ExitCode::data_directory;
  return start_failure(code, "import: " + error.message);
}

Result<void> import_at_start(const Config& config, storage::Disk& disk) {
  const auto say = [](const std::string& line) { log_info("import: " + line); };
  ImportOptions options;
  options.progress = say;
  options.warn = [](const std::string& line) { log_warning("import: " + line); };
  const Result<std::string> summary = import_zookeeper_data(config, disk, options);
  if (!summary) {
    return std::unexpected(summary.error());
  }
  for (const std::string_view line : split_nonempty(*summary, '\n')) {
    if (!line.starts_with("next:")) {
      say(std::string(line));
    }
  }
  return {};
}

// Logs the state of the comparison when it changes, and every 30 s.
class VerdictLines {
 public:
  void tell(const migrate::Verdict& verdict, MonoTime now) {
    constexpr std::int64_t reminder_ms = 30'000;
    if (verdict.reason.empty() || (verdict.reason == said_ && now < repeat_)) {
      return;
    }
    said_ = verdict.reason;
    repeat_ = after_ms(now, reminder_ms);
    if (verdict.kind == migrate::Verdict::Kind::refuse) {
      log_error("import refused: " + said_);
    } else {
      log_info("import: " + said_);
    }
  }

 private:
  std::string said_;
  MonoTime repeat_{};
};

// Agrees with the other servers whose data the cluster starts from. Returns once the decision is in `record` and on
// disk.
Started<void> agree_on_origin(const Config& config, storage::DataDirectory& directory, migrate::ImportRecord& record,
                              host::FoundingLane& lane) {
  std::vector<NodeId> peers;
  for (const formats::ServerLine& line : config.cluster.servers) {
    if (node_id(line.id) != config.node) {
      peers.push_back(node_id(line.id));
    }
  }
  migrate::Agreement agreement(record, std::move(peers), Prng(host::true_random()));
  VerdictLines lines;
  std::vector<host::PeerPort::FoundingReceived> received;
  while (!record.decree.chosen) {
    if (!lane.wait(received)) {
      return start_failure(ExitCode::stopped, "stopped before the imported data was compared");
    }
    const MonoTime now = net::monotonic_now();
    for (const auto& [from, message] : received) {
      agreement.receive(from, message, now);
    }
    const migrate::Agreement::Output output = agreement.turn(now);
    if (const std::optional<std::string>& objection = agreement.objection()) {
      return import_failed(
          {ErrorCode::refused, *objection + ". The other servers chose data that this server cannot follow. Stop all "
                                            "servers, check their dataDir, and run quorate import --replace on each"});
    }
    if (output.must_persist) {
      record = agreement.record();
      if (const Result<void> written = migrate::write_record(directory.disk(), config.data_directory, record);
          !written) {
        return import_failed(written.error());
      }
    }
    lane.send(output.send);
    lines.tell(agreement.verdict(), now);
  }
  return {};
}

std::optional<migrate::ImportRecord> import_record_of(const storage::DataDirectory& directory) {
  return migrate::read_record(directory.disk(), directory.paths().data).value_or(std::nullopt);
}

}  // namespace

Started<void> finish_import(const Config& config, storage::Disk& disk, std::vector<net::Listener>& listeners,
                            Signals* signals, Doorkeeper* door) {
  if (config.imports_zookeeper_data && needs_import(config, disk)) {
    if (const Result<void> imported = import_at_start(config, disk); !imported) {
      return import_failed(imported.error());
    }
  }
  if (!disk.exists(config.data_directory + "/" + migrate::record_name).value_or(true)) {
    return {};
  }
  auto record = migrate::read_record(disk, config.data_directory);
  const Result<bool> is_staged = is_import_staged(config, disk);
  if (!record || !is_staged) {
    return import_failed(record ? is_staged.error() : record.error());
  }
  if (!*record || !*is_staged) {
    return {};
  }
  Result<storage::DataDirectory> directory = open_for_import(config, disk, **record);
  if (!directory) {
    return import_failed(directory.error());
  }
  if (!(*record)->decree.chosen) {
    host::FoundingLane lane(peer_options(config), directory->identity(), std::move(listeners),
                            wait_hooks(signals, door));
    if (Started<void> agreed = agree_on_origin(config, *directory, **record, lane); !agreed) {
      return agreed;
    }
    listeners = lane.take_listeners();
  }
  const migrate::Copy origin = (*record)->origin().value_or(migrate::Copy{});
  if (!migrate::is_related((*record)->copy, origin)) {
    log_warning(
        "import: this server's ZooKeeper data has no transaction in common with the chosen data, so it is far "
        "behind or from another ensemble. It is not used, and stays in version-2");
  }
  log_info(fmt::format("import: the cluster starts from the data of {}; {}", migrate::describe(origin),
                       (*record)->is_origin() ? "clients are served once a majority of the voters has it"
                                              : "this server resyncs from the leader"));
  const Result<void> concluded = conclude_import(*directory, **record);
  return concluded ? Started<void>{} : import_failed(concluded.error());
}

bool is_import_origin(const storage::DataDirectory& directory) {
  const std::optional<migrate::ImportRecord> record = import_record_of(directory);
  return record && record->is_origin() && record->incarnation.high == directory.identity().incarnation_high;
}

}  // namespace quorate::server
