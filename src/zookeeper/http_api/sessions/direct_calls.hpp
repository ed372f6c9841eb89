#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "zookeeper/http_api/sessions/gateway_call.hpp"

namespace quorate::http_api {

// Serves the calls that only keep a session alive or wait for its place in a queue. Like a ping, they write nothing,
// wait for no cap and leave the session where it is (W-204, W-304). A call that turns out to need more goes to a link.
// HTTP thread only.
class DirectCalls {
 public:
  using UseLink = std::function<void(const std::shared_ptr<GatewayCall>&)>;

  DirectCalls(ReadGate& gate, UseLink use_link) : gate_(gate), host_(gate.host()), use_link_(std::move(use_link)) {}

  // `call` has a token.
  void add(const std::shared_ptr<GatewayCall>& call);

 private:
  using Key = std::pair<std::int64_t, std::uint64_t>;  // The session's id, and a serial number.
  // A place that the main loop looks at in every poll.
  struct Place {
    Key owner;
    std::string key;
    Zxid checked_at{};  // Main loop only.
  };
  struct Entry {
    std::shared_ptr<GatewayCall> call;
    std::shared_ptr<Place> place{};  // It is set while the call waits for its turn.
    MonoTime answer_by{};            // Otherwise, when it stops waiting for a leader.
    bool is_asking = false;
  };

  void begin_asking(Key key, Entry& entry);
  void ask(Key key, Entry& entry);
  void on_status(Key key, const SessionStatus& status);
  void keep_ticking();
  void tick();
  void poll();

  ReadGate& gate_;
  Host& host_;
  const UseLink use_link_;
  std::map<Key, Entry> entries_;
  std::uint64_t last_serial_ = 0;
  std::weak_ptr<void> poll_;  // Expires when the poll has finished, or is dropped because the main loop ends.
  bool is_ticking_ = false;
};

}  // namespace quorate::http_api
