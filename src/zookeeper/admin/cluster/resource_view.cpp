#include "zookeeper/admin/cluster/resource_view.hpp"

#include <algorithm>

#include "zookeeper/admin/cluster/json_fields.hpp"

namespace quorate::admin {
namespace {

void write_member_resources(JsonWriter& json, const MemberAnswer& answer) {
  const std::optional<Checkup>& checkup = answer.report.checkup;
  if (!checkup || !checkup->machine) {
    return;
  }
  const MachineReport& machine = *checkup->machine;
  json.begin_object();
  server_field(json, "server", answer.server);
  json.key("disks").begin_array();
  for (const DiskReport& disk : machine.disks) {
    json.begin_object();
    json.field("setting", disk.setting)
        .field("free_bytes", disk.free_bytes)
        .field("size_bytes", disk.total_bytes)
        .end();
  }
  json.end();
  // The size of the memory is 0 or the largest number if the operating system does not tell it.
  if (machine.memory_bytes != 0 && machine.memory_bytes != UINT64_MAX) {
    json.field("memory_free_bytes", machine.memory_free_bytes).field("memory_size_bytes", machine.memory_bytes);
  }
  json.field("resident_bytes", machine.resident_bytes.value_or(0));
  json.field("tree_bytes", checkup->tree_bytes).field("tree_limit_bytes", checkup->tree_bytes_max);
  json.field("backup_age_ms", backup_age_ms(answer));
  json.end();
}

}  // namespace

const MachineReport* machine_of(const MemberAnswer& answer) {
  return answer.report.checkup && answer.report.checkup->machine ? &*answer.report.checkup->machine : nullptr;
}

std::optional<std::uint64_t> backup_age_ms(const MemberAnswer& answer) {
  const MachineReport* machine = machine_of(answer);
  const std::uint64_t backup_ms = machine == nullptr ? 0 : machine->backup_ms.value_or(0);
  if (backup_ms == 0) {
    return std::nullopt;
  }
  return answer.report.time_ms - std::min(answer.report.time_ms, backup_ms);
}

void write_resources(JsonWriter& json, const Survey& survey) {
  json.key("resources").begin_array();
  for (const MemberAnswer& answer : survey.members) {
    write_member_resources(json, answer);
  }
  json.end();
}

}  // namespace quorate::admin
