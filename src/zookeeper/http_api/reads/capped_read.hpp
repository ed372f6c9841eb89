#pragma once

#include <cstdint>
#include <memory>

#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/replica/front/caps/cap_accounts.hpp"

namespace quorate::http_api {

// Charges one API call that reads znodes to the rate caps of its caller and its path, as if a client had opened a
// connection for it (S-220). The call waits for its tokens. The size of its answer is charged to the token buckets
// afterwards. The call also counts in the traffic (S-227).
class CappedRead : public std::enable_shared_from_this<CappedRead> {
 public:
  // A waiting call holds one of the admin port's 64 connections, so a call that exceeds these limits gets status 429.
  static constexpr long waiting_max = 16;
  static constexpr std::int64_t wait_ms_max = 10'000;

  // The use count of `waiting`, less one, is the number of calls that wait.
  CappedRead(ReadGate& gate, const ApiRoute& route, ApiCall call, Handler handler, std::weak_ptr<void> waiting);

  // Runs the handler on the HTTP thread once the call has its tokens and its read level, or refuses the call.
  void start();

 private:
  void pay(MainLoop& loop);
  void wait(MainLoop& loop, const replica::CapTable& table, MonoTime now);
  [[nodiscard]] ApiCall with_measured_answer(std::uint64_t sample);

  ReadGate& gate_;
  const ApiRoute& route_;
  const ApiCall call_;
  const Handler handler_;
  const std::weak_ptr<void> waiting_;
  const MonoTime deadline_;
  // These two are used on the main loop only.
  std::shared_ptr<void> place_;  // A reference to `waiting_` that counts this call as waiting.
  replica::CapAccounts accounts_;
};

}  // namespace quorate::http_api
