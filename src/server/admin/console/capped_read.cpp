#include "server/admin/console/capped_read.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "history/paths.hpp"
#include "net/clock.hpp"
#include "server/admin/console/console_api.hpp"

namespace quorate::server {
namespace {

// A cap on an address applies to anonymous callers too.
std::vector<tree::Identity> capped_credentials(const Caller& caller) {
  return caller.identity ? caller.credentials() : std::vector<tree::Identity>{{.scheme = "ip", .id = caller.ip}};
}

}  // namespace

CappedRead::CappedRead(AdminRouter& router, ApiCall call, Read read, Handler handler, std::weak_ptr<void> waiting)
    : router_(router),
      call_(std::move(call)),
      read_(std::move(read)),
      handler_(std::move(handler)),
      waiting_(std::move(waiting)),
      deadline_(after_ms(net::monotonic_now(), wait_ms_max)) {}

void CappedRead::start() {
  if (!router_.loop().post([self = shared_from_this()](LoopView& loop) { self->pay(loop); })) {
    call_.fail(LoopScans::no_loop.status, LoopScans::no_loop.code, LoopScans::no_loop.message);
  }
}

// The caps are read anew for each attempt, so a call goes on soon after its cap is removed.
void CappedRead::pay(LoopView& loop) {
  if (!require_complete_tree(loop, call_)) {
    return;
  }
  replica::CapTable table(loop.replica.tree());
  table.load();
  accounts_.keep_only(table);
  replica::CapTable::Positions caps = table.of_client(capped_credentials(call_.caller()));
  table.add_of_path(read_.path, read_.is_recursive, caps);
  if (history::is_within(read_.path, tree::members_path) && table.is_administrator(call_.caller().credentials())) {
    caps.clear();  // An administrator can always read the configuration (S-218).
  }
  const MonoTime now = net::monotonic_now();
  replica::CapBudgets& budgets = loop.admin.cap_budgets();
  if (!accounts_.pay(table, caps, read_.request_bytes, /*on_credit=*/false, budgets, now)) {
    wait(loop, table, now);
    return;
  }
  place_.reset();
  router_.service().post(
      [self = shared_from_this(), call = caps.empty() ? call_ : with_charged_answer()] { self->handler_(call); });
}

void CappedRead::wait(LoopView& loop, const replica::CapTable& table, MonoTime now) {
  constexpr std::int64_t pause_ms_max = 250;
  replica::CapBudgets& budgets = loop.admin.cap_budgets();
  accounts_.note_holds(table,
                       {.kind = replica::CapHold::Kind::http,
                        .client = replica::client_names(capped_credentials(call_.caller())),
                        .at = now},
                       budgets);
  if (!place_) {
    loop.admin.count_delay_by_cap();
    place_ = waiting_.use_count() <= waiting_max ? waiting_.lock() : nullptr;
  }
  const MonoTime due = accounts_.next_due(now).value_or(now);
  const std::int64_t wait_ms = (elapsed_us(now, due) + 999) / 1000;
  if (!place_ || due > deadline_) {
    accounts_.close(budgets, now);
    call_.fail(429, "Capped",
               fmt::format("A cap on this caller or this path is used up; see quorate limit list. Try again in {} s.",
                           (wait_ms / 1000) + 1));
    return;
  }
  router_.service().post([self = shared_from_this(), pause_ms = std::min(wait_ms, pause_ms_max)] {
    self->router_.service().after(pause_ms, [self] { self->start(); });
  });
}

// The charge is posted before the answer is sent, so it already applies to the caller's next request.
ApiCall CappedRead::with_charged_answer() {
  return call_.with_meter([&link = router_.loop(), paid = accounts_](std::size_t bytes) {
    link.post([accounts = paid, bytes](LoopView& loop) mutable {
      accounts.owe(bytes);
      accounts.close(loop.admin.cap_budgets(), net::monotonic_now());
    });
  });
}

}  // namespace quorate::server
