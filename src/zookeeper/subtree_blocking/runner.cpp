#include "zookeeper/subtree_blocking/runner.hpp"

namespace quorate::subtree_blocking {

Runner::Runner(zk::Client& client, subtree::Host& host) : runtime_(client::Runtime::of(client)) {
  (void)runtime_->run([&](client::Session& session) { context_.emplace(session, host); });
}

Runner::~Runner() {
  (void)runtime_->run([this](client::Session&) { context_.reset(); });
}

}  // namespace quorate::subtree_blocking
