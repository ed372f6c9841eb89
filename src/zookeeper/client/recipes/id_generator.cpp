#include "zookeeper/client/recipes/id_generator.hpp"

#include <utility>
#include <vector>

#include "support/base/text.hpp"

namespace quorate::client::recipes {

IdGenerator::IdGenerator(Session& session, std::string path) : path_(std::move(path)), scope_(session) {}

void IdGenerator::next(zk::Callback<std::int64_t> done) {
  done_ = std::move(done);
  scope_.succeeded();
  draw();
}

void IdGenerator::draw() {
  const std::string child = child_path(path_, "id-" + std::to_string(scope_.session().prng().next_u64()));
  // The set needs write permission. An open ACL is safe, because no other client ever sees the znode.
  const zk::CreateOptions open{.acl = {zk::AclEntry{}}};
  scope_.multi({zk::Op::create(child, "", open), zk::Op::set(child, ""), zk::Op::remove(child)},
               [this](const zk::Result<std::vector<zk::OpResult>>& results) {
                 if (!results) {
                   on_error(results.error());
                 } else if (results->size() == 3 && (*results)[1].stat) {
                   std::exchange(done_, {})((*results)[1].stat->czxid);
                 } else {
                   on_error({.code = zk::Code::marshalling_error, .message = path_ + ": the reply has no Stat"});
                 }
               });
}

void IdGenerator::on_error(const zk::Error& error) {
  if (error.code == zk::Code::no_node) {
    scope_.ensure_path(path_, zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
      if (made) {
        draw();
      } else if (!scope_.repeats(made.error(), [this] { draw(); })) {
        std::exchange(done_, {})(std::unexpected(made.error()));
      }
    });
  } else if (!scope_.repeats(error, [this] { draw(); })) {
    std::exchange(done_, {})(std::unexpected(error));
  }
}

}  // namespace quorate::client::recipes
