#include <quorate/group.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/common/children_view.hpp"
#include "zookeeper/client/recipes/discovery/presence.hpp"

namespace quorate::zk {
namespace {

Members members_of(const client::recipes::ChildrenView& view) {
  Members found{.stale_since = client::by_wall_clock(view.stale_since())};
  for (const auto& [id, data] : view.children()) {
    found.members.push_back({.id = id, .data = data});
  }
  return found;
}

}  // namespace

struct GroupMember::Impl : client::Hosted<client::recipes::Presence> {
  using Hosted::Hosted;
};

GroupMember::GroupMember(const Client& client, const std::string& group, const std::string& id, std::string data,
                         MembershipListener listener)
    : impl_(std::make_unique<Impl>(client, [&](client::Session& session, client::Deliverer deliver) {
        auto user = deliver.lend(std::make_shared<MembershipListener>(std::move(listener)));
        auto report = [deliver = std::move(deliver), user = std::move(user)](const Result<void>& status) {
          if (*user) {
            deliver([user, status] { (*user)(status); });
          }
        };
        return std::make_unique<client::recipes::Presence>(session, group, id, std::move(data), std::move(report));
      })) {}
GroupMember::GroupMember(GroupMember&&) noexcept = default;
GroupMember& GroupMember::operator=(GroupMember&&) noexcept = default;
GroupMember::~GroupMember() = default;

Result<void> GroupMember::wait(Duration timeout) const {
  return client::when_ready<void>(*impl_, timeout, [](auto&, const auto& finish) { finish({}); });
}

void GroupMember::set_data(std::string data) {
  impl_->post([data = std::move(data)](auto& presence) mutable { presence.set_data(std::move(data)); });
}

Result<void> GroupMember::leave(Duration timeout) {
  return impl_->wait<void>(timeout, [](auto& presence, const auto& finish) { presence.leave(finish); });
}

struct GroupView::Impl : client::Hosted<client::recipes::ChildrenView> {
  using Hosted::Hosted;
};

GroupView::GroupView(const Client& client, std::string group, std::function<void(const Result<Members>&)> on_change)
    : impl_(std::make_unique<Impl>(client, [&](client::Session& session, client::Deliverer deliver) {
        return client::make_reporting_view(session, std::move(group), {std::move(deliver), std::move(on_change)},
                                           members_of);
      })) {}
GroupView::GroupView(GroupView&&) noexcept = default;
GroupView& GroupView::operator=(GroupView&&) noexcept = default;
GroupView::~GroupView() = default;

Result<Members> GroupView::get(Duration timeout) const {
  return client::when_ready<Members>(*impl_, timeout, [](auto& view, const auto& finish) { finish(members_of(view)); });
}

}  // namespace quorate::zk
