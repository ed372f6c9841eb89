#include "zookeeper/replica/front/caps/cap_accounts.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

bool CapAccounts::pay(const CapTable& table, const CapTable::Positions& caps, std::size_t bytes, bool on_credit,
                      CapBudgets& budgets, MonoTime now) {
  std::erase_if(accounts_, [now](const Account& account) { return account.tokens == 0 && account.due <= now; });
  for (Account& account : accounts_) {
    account.is_charged = false;
  }
  for (const std::size_t position : caps) {
    select(table.caps()[position].requests, /*counts_bytes=*/false);
    select(table.caps()[position].bytes, /*counts_bytes=*/true);
  }
  const auto cost = [bytes](const Account& each) { return each.counts_bytes ? static_cast<std::int64_t>(bytes) : 1; };
  bool is_covered = true;
  for (Account& account : accounts_) {
    is_covered = (!account.is_charged || fill(account, cost(account), budgets, now)) && is_covered;
  }
  const bool pays = is_covered || on_credit;
  for (Account& account : accounts_) {
    account.is_charged = account.is_charged && pays;
    account.tokens -= account.is_charged ? cost(account) : 0;
  }
  return pays;
}

void CapAccounts::select(const CapMeter& meter, bool counts_bytes) {
  if (meter.rate == 0) {
    return;
  }
  const auto found = std::ranges::find(accounts_, meter.key, [](const Account& each) { return each.meter.key; });
  (found == accounts_.end() ? accounts_.emplace_back(meter, counts_bytes) : *found).is_charged = true;
}

bool CapAccounts::fill(Account& account, std::int64_t wanted, CapBudgets& budgets, MonoTime now) {
  while (account.due <= now && account.tokens < wanted) {
    const CapGrant grant = budgets.take(account.meter, wanted - account.tokens, now);
    account.tokens += grant.tokens;
    account.due = grant.due;
  }
  return account.due <= now;
}

void CapAccounts::owe(std::size_t bytes) {
  for (Account& account : accounts_) {
    account.tokens -= account.is_charged && account.counts_bytes ? static_cast<std::int64_t>(bytes) : 0;
  }
}

void CapAccounts::repay(CapBudgets& budgets, MonoTime now) {
  for (Account& account : accounts_) {
    fill(account, 0, budgets, now);
  }
}

std::optional<MonoTime> CapAccounts::next_due(MonoTime now) const {
  std::optional<MonoTime> next;
  for (const Account& account : accounts_) {
    if (account.due > now) {
      next = std::min(account.due, next.value_or(account.due));
    }
  }
  return next;
}

void CapAccounts::note_holds(const CapTable& table, CapHold hold, CapBudgets& budgets) const {
  for (const CapTable::Entry& entry : table.caps()) {
    const auto waits = [&](const Account& each) {
      return each.due > hold.at && each.meter.key == (each.counts_bytes ? entry.bytes : entry.requests).key;
    };
    if (std::ranges::any_of(accounts_, waits)) {
      hold.cap = entry.cap;
      budgets.note_hold(hold);
    }
  }
}

void CapAccounts::keep_only(const CapTable& table) {
  std::erase_if(accounts_, [&table](const Account& account) {
    return std::ranges::none_of(table.caps(), [&account](const CapTable::Entry& cap) {
      return (account.counts_bytes ? cap.bytes : cap.requests).key == account.meter.key;
    });
  });
}

void CapAccounts::close(CapBudgets& budgets, MonoTime now) {
  for (const Account& account : std::exchange(accounts_, {})) {
    budgets.settle(account.meter, account.tokens, now);
  }
}

}  // namespace quorate::replica
