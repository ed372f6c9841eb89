#include "zookeeper/client/recipes/cache/publication.hpp"

#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {

void Publication::publish(std::string bytes, std::int32_t version, zk::Callback<std::int32_t> done) {
  bytes_ = std::move(bytes);
  version_ = version;
  done_ = std::move(done);
  set();
}

void Publication::set() {
  scope_.set(path_, bytes_, version_, [this](const zk::Result<zk::Stat>& stat) {
    if (stat) {
      std::exchange(done_, {})(stat->version);
    } else if (stat.error().code == zk::Code::no_node && version_ == zk::any_version) {
      scope_.ensure_path(path_above(path_), zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
        if (made) {
          create();
        } else {
          on_error(made.error());
        }
      });
    } else {
      on_error(stat.error());
    }
  });
}

void Publication::create() {
  scope_.create(path_, bytes_, {.acl = recipe_acl()}, [this](const zk::Result<zk::Created>& created) {
    if (created) {
      std::exchange(done_, {})(created->stat.version);
    } else if (created.error().code == zk::Code::node_exists) {
      set();
    } else {
      on_error(created.error());
    }
  });
}

void Publication::on_error(const zk::Error& error) {
  if (error.outcome == zk::Outcome::unknown || !scope_.repeats(error, [this] { set(); })) {
    std::exchange(done_, {})(std::unexpected(error));
  }
}

}  // namespace quorate::client::recipes
