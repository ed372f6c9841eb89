#include "programs/cli/guard/queries.hpp"

#include <fmt/format.h>
#include <future>
#include <quorate/election.hpp>
#include <quorate/queue.hpp>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::guard {
namespace {

JsonWriter contender_as_json(const zk::Contender& contender) {
  return json_line()
      .field("holds", contender.holds)
      .field("shared", contender.is_shared)
      .field("fence", contender.fence)
      .field("id", contender.identifier)
      .field("path", contender.path)
      .field("session", hex_id(contender.session_id))
      .field("created_ms", contender.created_ms);
}

zk::Result<void> print_now(std::string_view text) {
  const zk::Result<void> written = write_stdout(text);
  return written ? flush_stdout() : written;
}

}  // namespace

int print_contenders(const std::string& name, const ConnectionOptions& connection, const std::string& path,
                     std::uint32_t slots, bool as_json) {
  zk::Result<zk::Client> client = open_session(connection);
  if (!client) {
    return report_failure(name, client.error());
  }
  const zk::Result<std::vector<zk::Contender>> contenders =
      slots > 0 ? zk::list_semaphore_contenders(*client, path, slots) : zk::list_contenders(*client, path);
  if (!contenders) {
    return report_failure(name, contenders.error());
  }
  std::vector<JsonWriter> list;
  std::string lines;
  for (const zk::Contender& contender : *contenders) {
    list.push_back(contender_as_json(contender));
    lines += fmt::format("{}\t{}\t{}\t{}\n", contender.holds ? "holds" : "waits",
                         contender.is_shared ? "shared" : "exclusive", contender.fence,
                         escape_controls(name_for_stdout(contender.identifier)));
  }
  const zk::Result<void> printed = print_now(as_json ? JsonWriter::format(list) + "\n" : lines);
  return printed ? 0 : report_failure(name, printed.error());
}

int watch_election(const ConnectionOptions& connection, const std::string& path, bool as_json) {
  zk::Result<zk::Client> client = open_session(connection, /*renew_session=*/true);
  if (!client) {
    return report_failure("elect", client.error());
  }
  std::promise<zk::Error> failure;
  bool has_failed = false;
  const auto show = [as_json](const std::optional<zk::Contender>& leader) -> zk::Result<void> {
    if (as_json) {
      return print_now(json_line().field("leader", leader.transform(contender_as_json)).finish() + "\n");
    }
    if (!leader) {
      report("elect", "there is no leader");
      return {};
    }
    return print_now(fmt::format("{}\t{}\n", leader->fence, escape_controls(name_for_stdout(leader->identifier))));
  };
  const zk::ElectionObserver observer(*client, path, [&](const zk::Result<std::optional<zk::Contender>>& leader) {
    const zk::Result<void> shown = leader ? show(*leader) : std::unexpected(leader.error());
    if (!shown && !std::exchange(has_failed, true)) {
      failure.set_value(shown.error());
    }
  });
  return report_failure("elect", failure.get_future().get());
}

int put_into_queue(const ConnectionOptions& connection, const std::string& path, const std::string& data,
                   std::uint32_t priority) {
  const std::string name = "queue put";
  const zk::Result<std::string> item = data_argument(data);
  if (!item) {
    return report_failure(name, item.error());
  }
  zk::Result<zk::Client> client = open_session(connection);
  if (!client) {
    return report_failure(name, client.error());
  }
  const zk::Result<std::string> entry = zk::Queue(*client, path).put(*item, priority);
  const zk::Result<void> printed = entry ? print_now(*entry + "\n") : std::unexpected(entry.error());
  return printed ? 0 : report_failure(name, printed.error());
}

}  // namespace quorate::cli::guard
