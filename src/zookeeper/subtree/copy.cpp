#include "zookeeper/subtree/copy.hpp"

namespace quorate::subtree {

void warn_of_unknown_kinds(Context& context) {
  if (!context.knows_kinds()) {
    context.host().warn(
        "containers and TTL znodes become persistent, because only Quorate shows which znodes they are");
  }
}

void Copy::start(zk::Callback<void> done) {
  done_ = std::move(done);
  source_.read(then([this] {
    import_.emplace(context_, source_.take_copies(), options_.import);
    import_->prepare(then([this] {
      warn_of_unknown_kinds(context_);
      if (options_.import.is_dry_run) {
        finish({});
      } else {
        import_->write(then([this] { finish({}); }));
      }
    }));
  }));
}

}  // namespace quorate::subtree
