#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "zookeeper/replica/front/caps/cap_budgets.hpp"
#include "zookeeper/replica/front/caps/cap_table.hpp"

namespace quorate::replica {

// One connection's token balance with each of its caps: tokens drawn but not spent yet, or tokens owed (S-216).
//
// A request is paid for before it runs. The size of its reply is known only afterwards, so the reply is recorded as a
// debt. The connection pays off a debt in small portions, so that other clients under the same cap still get their
// share of tokens.
class CapAccounts {
 public:
  // Charges one request of `bytes` to all of `caps`, or to none. If tokens are missing, it reserves them and returns
  // false, and next_due() says when to try again. With `on_credit` it always succeeds, and the missing tokens become a
  // debt.
  bool pay(const CapTable& table, const CapTable::Positions& caps, std::size_t bytes, bool on_credit,
           CapBudgets& budgets, MonoTime now);
  // Charges a reply to the caps of the last request that was paid for.
  void owe(std::size_t bytes);
  // Draws tokens to pay off the debts.
  void repay(CapBudgets& budgets, MonoTime now);
  // Returns the earliest time after `now` at which reserved tokens become usable, if there is such a time.
  [[nodiscard]] std::optional<MonoTime> next_due(MonoTime now) const;
  // Records `hold` in `budgets` for each cap whose tokens the connection is still waiting for.
  void note_holds(const CapTable& table, CapHold hold, CapBudgets& budgets) const;
  // Drops the accounts of caps that have been removed or replaced.
  void keep_only(const CapTable& table);
  // Closes all accounts. Unspent tokens go back to the buckets, and debts are charged to the buckets, so that a client
  // cannot evade a cap by reconnecting.
  void close(CapBudgets& budgets, MonoTime now);

 private:
  struct Account {
    CapMeter meter;
    bool counts_bytes = false;
    bool is_charged = false;  // The current request is charged to this account.
    std::int64_t tokens = 0;  // The balance, including reserved tokens.
    MonoTime due{};           // When the reserved tokens become usable.
  };

  void select(const CapMeter& meter, bool counts_bytes);
  static bool fill(Account& account, std::int64_t wanted, CapBudgets& budgets, MonoTime now);

  std::vector<Account> accounts_;
};

}  // namespace quorate::replica
