#pragma once

// What a request for POST txn or for the write of one znode asks for, and how it is answered.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::http_api {

struct TransactionStep {
  [[nodiscard]] bool inherits_acl() const {
    return operation.kind == zk::Op::Kind::create && operation.options.acl.empty();
  }

  std::string verb;  // The operation's name in the request.
  zk::Op operation;  // A put is a create here, and get, stat, holds and absent are checks.
  std::int64_t czxid = -1;
};

// Why a request fails, with the index of the step that is at fault.
struct StepRefusal {
  HttpRefusal refusal;
  std::optional<std::size_t> step{};
};

struct Transaction {
  // Whether it takes more than an ordinary multi, and so needs wire::transactions_level.
  [[nodiscard]] bool needs_plan() const;
  [[nodiscard]] wire::TransactionPlan plan(std::size_t request_bytes_max) const;

  // These write the keys of an answer, and those that an error has besides `error` and `message`.
  void write_results(JsonWriter& json, const wire::TransactionReply& reply) const;
  void write_failure(JsonWriter& json, const StepRefusal& failure) const;
  [[nodiscard]] StepRefusal refusal_for(const wire::StepFailure& failure) const;

  bool lists_results = false;  // The request is POST txn.
  std::int64_t sequence = 0;
  std::vector<TransactionStep> steps{};
  std::optional<std::size_t> else_from{};  // The index of the first step of `else`.
};

// Reads the parameters of `call`. `verb` is the operation of a route for one znode, and empty for POST txn.
[[nodiscard]] std::expected<Transaction, HttpRefusal> read_transaction(const ApiCall& call, std::string_view verb);

}  // namespace quorate::http_api
