#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "replica/front/caps/cap_budgets.hpp"
#include "replica/front/caps/cap_table.hpp"

namespace quorate::replica {

// One connection's token balance with each of its caps: tokens drawn but not spent yet, or tokens owed (S-216).
//
// A request is paid for before it runs. The size of a reply is known only afterwards, so it becomes a debt, which the
// connection pays off in portions like any other cost. Other clients of the cap therefore keep their share meanwhile.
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
  // When the next reserved portion can be used, if there is one after `now`.
  [[nodiscard]] std::optional<MonoTime> next_due(MonoTime now) const;
  // Records `hold` in `budgets` for each cap whose tokens the connection is still waiting for.
  void note_holds(const CapTable& table, CapHold hold, CapBudgets& budgets) const;
  // Drops the accounts of caps that have been removed or replaced.
  void keep_only(const CapTable& table);
  // Returns unspent tokens and debts to the buckets, so that a client cannot evade a cap by reconnecting. Clears the
  // accounts.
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
