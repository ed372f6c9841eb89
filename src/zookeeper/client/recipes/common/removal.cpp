#include "zookeeper/client/recipes/common/removal.hpp"

#include <memory>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/common/counter_reset.hpp"
#include "zookeeper/client/recipes/common/znode_names.hpp"

namespace quorate::client::recipes {
namespace {

// One removal under way. Its pending callback keeps it alive.
class Remover : public std::enable_shared_from_this<Remover> {
 public:
  Remover(Session& session, Removal removal, zk::Callback<void> done)
      : scope_(session.background()),
        calls_(scope_, removal.session_id),
        removal_(std::move(removal)),
        done_(std::move(done)) {}

  void start() {
    if (removal_.paths.empty()) {
      search();
    } else {
      remove(removal_.paths);
    }
  }

 private:
  void remove(const Removal::Paths& paths) {
    std::vector<zk::Op> operations;
    operations.reserve(paths.size());
    for (const std::string& path : paths) {
      operations.push_back(zk::Op::remove(path));
    }
    calls_.multi(std::move(operations), [self = shared_from_this()](const auto& removed) {
      if (removed) {
        self->on_removed();
      } else if (is_in_doubt(removed.error()) || removed.error().code == zk::Code::no_node ||
                 removed.error().code == zk::Code::system_error) {  // For example, the server's disk is full.
        self->scope_.retry(self->tries_++, [self] { self->search(); });
      } else {
        self->fail(removed.error());
      }
    });
  }

  void search() {
    calls_.sync([self = shared_from_this()](const zk::Result<Synced>& synced) {
      if (!synced) {
        self->fail(synced.error());
        return;
      }
      self->removal_.find(self->calls_, [self](const zk::Result<Removal::Paths>& found) {
        if (!found) {
          self->fail(found.error());
        } else if (found->empty()) {
          self->on_removed();
        } else {
          self->remove(*found);
        }
      });
    });
  }

  // The end of the session counts as success, because it deletes the ephemeral znodes too.
  void fail(const zk::Error& error) {
    const bool is_over = error.code == zk::Code::session_expired || error.code == zk::Code::closed;
    finish(is_over ? zk::Result<void>() : std::unexpected(error));
  }

  // The caller waits for the reset, because its program may exit next. If that fails, a later removal tries again.
  void on_removed() {
    if (removal_.worn_parent.empty()) {
      finish({});
    } else {
      reset_counter(scope_, removal_.worn_parent,
                    [self = shared_from_this()](const zk::Result<void>&) { self->finish({}); });
    }
  }

  void finish(zk::Result<void> result) {
    if (done_) {
      done_(std::move(result));
    }
  }

  Scope& scope_;
  Retrier calls_;
  Removal removal_;
  zk::Callback<void> done_;
  std::uint32_t tries_ = 0;
};

}  // namespace

void remove_in_background(Session& session, Removal removal, zk::Callback<void> done) {
  std::make_shared<Remover>(session, std::move(removal), std::move(done))->start();
}

void remove_nothing(Session& session, zk::Callback<void> done) {
  if (done) {
    session.background().after(zk::Duration(0), [done = std::move(done)]() mutable { done({}); });
  }
}

decltype(Removal::find) find_by_prefix(std::string parent, std::string prefix) {
  return [parent = std::move(parent), prefix = std::move(prefix)](const Retrier& calls,
                                                                  zk::Callback<Removal::Paths> done) {
    calls.children(parent, [parent, prefix, done = std::move(done)](const zk::Result<zk::Children>& listed) mutable {
      if (!listed) {
        done(std::unexpected(listed.error()));
        return;
      }
      Removal::Paths paths;
      for (const std::string& name : listed->names) {
        if (name.starts_with(prefix)) {
          paths.push_back(child_path(parent, name));
        }
      }
      done(std::move(paths));
    });
  };
}

}  // namespace quorate::client::recipes
