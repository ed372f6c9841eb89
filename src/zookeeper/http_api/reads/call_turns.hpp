#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"

namespace quorate::http_api {

// Lets calls that need much time or memory run one after the other. HTTP thread only.
class CallTurns : public std::enable_shared_from_this<CallTurns> {
 public:
  // The next call begins when the last copy is destroyed, on any thread.
  using Turn = std::shared_ptr<void>;
  // `is_late` says that the call has waited for so long that its client may have given up.
  using Work = std::function<void(const Turn& turn, bool is_late)>;

  explicit CallTurns(Host& host) : host_(host) {}

  // Refuses the call if too many wait.
  void add(const ApiCall& call, Work work);

 private:
  struct Waiting {
    Work work;
    MonoTime too_late;
  };

  void give_turn();

  Host& host_;
  std::deque<Waiting> waiting_;
  bool is_taken_ = false;
};

}  // namespace quorate::http_api
