// GET doctor: this server looks for large znodes and high sequence counters, and then asks all members for their
// checkups.

#include <memory>
#include <utility>

#include "admin/doctor/findings.hpp"
#include "server/admin/cluster/cluster_desk.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/tree_walk.hpp"

namespace quorate::server {
namespace {

// Finds the largest values and lists of children among the znodes that the caller may read.
class SizeWalk final : public TreeWalk {
 public:
  static constexpr std::size_t visits_max = 10'000'000;

  explicit SizeWalk(Caller caller) : TreeWalk("/", std::move(caller)) {}

  // Call it when the walk has ended.
  admin::LargeZnodes finish(const tree::Tree& tree) {
    if (status() == tree::Status::ok) {
      measure(tree, "/");
    }
    large_.is_complete = large_.is_complete && is_complete();
    return large_;
  }

 private:
  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child,
             SliceTimer& /*timer*/) override {
    if (child.has_children || child.data.size() >= admin::LargeZnodes::bytes_min) {
      if (may_read(tree, child.acl)) {
        measure(tree, child_path(parent, child.name));
      } else {
        large_.is_complete = false;
      }
    }
    return ++visits_ < visits_max ? Next::descend : Next::stop;
  }

  void forget() override { large_ = {}; }

  void measure(const tree::Tree& tree, const std::string& path) {
    constexpr std::size_t path_bytes_max = 512;
    const tree::ZnodeView znode = tree.find(path).value_or(tree::ZnodeView{});
    const auto children = static_cast<std::uint64_t>(znode.stat.num_children);
    const auto count = [&](admin::LargeZnodes::Kind& kind, std::uint64_t bytes) {
      kind.count += bytes >= admin::LargeZnodes::bytes_min ? 1U : 0U;
      if (bytes >= admin::LargeZnodes::bytes_min && bytes > kind.bytes) {
        kind = {.count = kind.count, .path = path.substr(0, path_bytes_max), .bytes = bytes, .children = children};
      }
    };
    count(large_.values, znode.data.size());
    count(large_.directories, znode.child_name_bytes + (sizeof(std::int32_t) * children));
  }

  admin::LargeZnodes large_;
  std::size_t visits_ = 0;
};

}  // namespace

void add_doctor_route(ConsoleApi& api) {
  api.add("doctor", [&api](const ApiCall& call) {
    const auto examine = [&api, call, walk = std::make_shared<SizeWalk>(call.caller())](LoopView& loop,
                                                                                        MonoTime until) {
      admin::LargeZnodes large{.is_complete = false};
      admin::HighCounters counters;
      if (loop.replica.is_complete()) {
        const tree::Tree& tree = loop.replica.tree();
        if (SliceTimer timer(until); walk->advance(tree, timer)) {
          return true;
        }
        large = walk->finish(tree);
        counters = {.highest = tree.high_counters(call.caller().credentials()), .count = tree.high_counter_count()};
      }
      loop.cluster.survey(admin::doctor_inquiry(), [&api, call, counters, large](const admin::Survey& found) {
        api.router().service().post([call, counters, large, survey = found] {
          JsonWriter json = admin::doctor_json(survey, admin::diagnose(survey, large, counters));
          call.reply(json);
        });
      });
      return false;
    };
    api.in_slices(call, examine, ConsoleApi::Source::status);
  });
}

}  // namespace quorate::server
