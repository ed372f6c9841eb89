#include "zookeeper/client/recipes/barrier.hpp"

#include <memory>
#include <utility>

#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {
namespace {

// Resolves a write whose reply was lost (T-12). Reports success if the barrier is in the wanted state, and otherwise
// the original error `doubt`.
void settle_barrier_doubt(Retrier calls, const std::string& path, bool wants_closed, const zk::Error& doubt,
                          zk::Callback<void> done) {
  calls.sync([=, done = std::move(done)](const zk::Result<Synced>& synced) mutable {
    if (!synced) {
      done(std::unexpected(doubt));
      return;
    }
    calls.exists(path, [=, done = std::move(done)](const zk::Result<std::optional<zk::Stat>>& found) mutable {
      done(found && found->has_value() == wants_closed ? zk::Result<void>() : std::unexpected(doubt));
    });
  });
}

// One wait for a barrier to open. Its pending callbacks keep it alive.
class BarrierWait : public std::enable_shared_from_this<BarrierWait> {
 public:
  BarrierWait(Scope& scope, std::string path, zk::Callback<void> done)
      : scope_(scope), path_(std::move(path)), done_(std::move(done)) {}

  // Syncs first, because a lagging server may not know yet that the barrier was closed (T-11).
  void start() {
    Retrier(scope_).sync([self = shared_from_this()](const zk::Result<Synced>& synced) {
      if (synced) {
        self->look();
      } else {
        self->finish(std::unexpected(synced.error()));
      }
    });
  }

 private:
  void look() {
    const auto self = shared_from_this();
    Retrier(scope_).watch_exists(
        path_,
        [self](const zk::Event& event) {
          if (event.type == zk::EventType::deleted) {
            self->finish({});
          } else {
            self->look();
          }
        },
        [self](const zk::Result<std::optional<zk::Stat>>& found) {
          if (!found) {
            self->finish(std::unexpected(found.error()));
          } else if (!*found || (self->czxid_ != 0 && (*found)->czxid != self->czxid_)) {
            // A different czxid means that the barrier was opened and closed again while the client was disconnected
            // (T-10).
            self->finish({});
          } else {
            self->czxid_ = (*found)->czxid;
          }
        });
  }

  void finish(zk::Result<void> result) {
    const auto self = shared_from_this();
    scope_.reset();
    done_(std::move(result));
  }

  Scope& scope_;
  std::string path_;
  zk::Callback<void> done_;
  std::int64_t czxid_ = 0;
};

}  // namespace

void close_barrier(Scope& scope, const std::string& path, zk::Callback<void> done) {
  const Retrier calls(scope);
  calls.multi({zk::Op::create(path, "", {.acl = recipe_acl()})},
              [&scope, calls, path, done = std::move(done)](const auto& made) mutable {
                if (made || made.error().code == zk::Code::node_exists) {
                  done({});
                } else if (is_in_doubt(made.error())) {
                  settle_barrier_doubt(calls, path, true, made.error(), std::move(done));
                } else if (made.error().code != zk::Code::no_node || tree::parent_of(path) == "/") {
                  done(std::unexpected(made.error()));
                } else {
                  calls.ensure_path(std::string(tree::parent_of(path)), zk::CreateMode::persistent,
                                    [&scope, path, done = std::move(done)](zk::Result<void> parent) mutable {
                                      if (parent) {
                                        close_barrier(scope, path, std::move(done));
                                      } else {
                                        done(std::move(parent));
                                      }
                                    });
                }
              });
}

void open_barrier(Scope& scope, const std::string& path, zk::Callback<void> done) {
  const Retrier calls(scope);
  calls.multi({zk::Op::remove(path)}, [calls, path, done = std::move(done)](const auto& removed) mutable {
    if (removed || removed.error().code == zk::Code::no_node) {
      done({});
    } else if (is_in_doubt(removed.error())) {
      settle_barrier_doubt(calls, path, false, removed.error(), std::move(done));
    } else {
      done(std::unexpected(removed.error()));
    }
  });
}

void wait_for_barrier(Scope& scope, const std::string& path, zk::Callback<void> done) {
  std::make_shared<BarrierWait>(scope, path, std::move(done))->start();
}

}  // namespace quorate::client::recipes
