#include "zookeeper/subtree_blocking/runner.hpp"

namespace quorate::subtree_blocking {

Runner::Runner(zk::Client& client, subtree::Host& host, bool may_raise_level) : runtime_(client::Runtime::of(client)) {
  (void)runtime_->run([&](client::Session& session) { context_.emplace(session, host, may_raise_level); });
}

Runner::~Runner() {
  (void)runtime_->run([this](client::Session&) { context_.reset(); });
}

}  // namespace quorate::subtree_blocking
