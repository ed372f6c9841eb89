#pragma once

// A machine that serves registers.

#include <cstdint>
#include <memory>

#include "sim/cluster/server.hpp"
#include "sim/registers/register_program.hpp"

namespace quorate::sim {

class RegisterServer final : public Server {
 public:
  using Server::Server;

  // Who stands still answers when that is over.
  void write(const RegisterWrite& wanted, Reply reply);
  void read(std::uint32_t key, Reply reply);
  void read_here(std::uint32_t key, Index at_least, const Reply& reply);

 private:
  template <class Call>
  void after_pause(Call call);
  std::unique_ptr<Program> boot(Counters& counters) override;

  RegisterProgram* registers_ = nullptr;  // Of the process that is up.
};

}  // namespace quorate::sim
