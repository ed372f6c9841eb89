#pragma once

// AbortWatch writes the file `last-abort` if the event loop's thread aborts or crashes while it works on an entry, and
// removes the file once the server has got past that entry. A signal from another process is not recorded.

#include <csignal>
#include <functional>
#include <string>

#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/startup/abort_record.hpp"
#include "replicated_log/node/node.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::server {

class AbortWatch : private Immovable {
 public:
  // Runs a task on a thread that may wait for the disk.
  using Post = std::function<void(std::function<void()> task)>;

  // Create the AbortWatch on the thread that runs `node`, before the node applies an entry. `report_exchange` may be
  // null.
  AbortWatch(const node::Node& node, const storage::DataDirectory& directory, host::ReportExchange* report_exchange,
             Post post);
  ~AbortWatch();

  // Call this between the iterations of the event loop.
  void turn() {
    if (earlier_.count > 0) [[unlikely]] {
      forget_if_past();
    }
  }

 private:
  static void on_signal(int number, siginfo_t* info, void* context);
  void record() const;
  void forget_if_past();
  void forget();
  void publish();

  const node::Node& node_;
  const storage::DataDirectory& directory_;
  host::ReportExchange* report_exchange_;
  const Post post_;
  const std::string path_;
  const host::AbortRecord own_;  // This record describes the running process, and names no abort.
  formats::Abort earlier_;
};

}  // namespace quorate::server
