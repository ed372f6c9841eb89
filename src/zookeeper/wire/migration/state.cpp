#include "zookeeper/wire/migration/state.hpp"

#include <utility>

#include "zookeeper/wire/packing.hpp"

namespace quorate::wire {

void encode_migration_state(std::string& out, const MigrationState& state) {
  Packer packer(out);
  packer.write_byte(std::to_underlying(state.phase));
  for (const std::int64_t number :
       {state.zxid, state.anchor_zxid, state.anchor_time, state.digest.compared, state.verification.zxid,
        state.verification.time_ms, state.switched_ms, state.timers_from_ms}) {
    packer.write_zigzag(number);
  }
  for (const std::string* text : {&state.ensemble, &state.fault, &state.verification.difference,
                                  &state.survey.largest_path, &state.abort_reason}) {
    packer.write_sized(*text);
  }
  for (const bool flag : {state.survey.has_ttl, state.ignores_digest, state.has_tail}) {
    packer.write_byte(flag ? 1 : 0);
  }
  for (const std::uint64_t sum : state.digest.sums) {
    packer.write_fixed64(sum);
  }
  packer.write_byte(state.digest.charsets);
  for (const std::uint64_t number : {state.attempt, state.survey.largest_bytes, state.survey.longest_path_bytes,
                                     state.survey.most_acl_entries, state.survey.longest_quota_bytes}) {
    packer.write_varint(number);
  }
  packer.write_zigzag(state.survey.shortest_timeout_ms);
  packer.write_zigzag(state.survey.longest_timeout_ms);
  packer.write_varint(state.survey.schemes.size());
  for (const std::string& scheme : state.survey.schemes) {
    packer.write_sized(scheme);
  }
}

std::optional<MigrationState> decode_migration_state(ByteView bytes) {
  Unpacker unpacker(bytes);
  MigrationState state;
  state.phase = static_cast<MigrationPhase>(unpacker.read_varint_up_to(std::to_underlying(MigrationPhase::done)));
  for (std::int64_t* number :
       {&state.zxid, &state.anchor_zxid, &state.anchor_time, &state.digest.compared, &state.verification.zxid,
        &state.verification.time_ms, &state.switched_ms, &state.timers_from_ms}) {
    *number = unpacker.read_zigzag();
  }
  for (std::string* text : {&state.ensemble, &state.fault, &state.verification.difference, &state.survey.largest_path,
                            &state.abort_reason}) {
    *text = unpacker.read_sized();
  }
  for (bool* flag : {&state.survey.has_ttl, &state.ignores_digest, &state.has_tail}) {
    *flag = unpacker.read_varint_up_to(1) == 1;
  }
  for (std::uint64_t& sum : state.digest.sums) {
    sum = unpacker.read_fixed64();
  }
  state.digest.charsets = static_cast<std::uint8_t>(unpacker.read_varint_up_to(MigrationState::Digest{}.charsets));
  for (std::uint64_t* number : {&state.attempt, &state.survey.largest_bytes, &state.survey.longest_path_bytes,
                                &state.survey.most_acl_entries, &state.survey.longest_quota_bytes}) {
    *number = unpacker.read_varint();
  }
  state.survey.shortest_timeout_ms = unpacker.read_zigzag32();
  state.survey.longest_timeout_ms = unpacker.read_zigzag32();
  for (std::size_t left = unpacker.read_count(1); left > 0 && unpacker.ok(); --left) {
    state.survey.schemes.emplace_back(unpacker.read_sized());
  }
  return unpacker.finished() && state.phase != MigrationPhase::none ? std::optional(std::move(state)) : std::nullopt;
}

}  // namespace quorate::wire
