#include "programs/cli/manual/suggestions.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <fmt/format.h>
#include <vector>

#include "support/base/text.hpp"

namespace quorate::cli::manual {
namespace {

struct Synonyms {
  std::string_view ours;
  std::string_view theirs;  // Other tools' names for `ours`, in lower case and separated by commas.
};

// clang-format off
constexpr auto command_synonyms = std::to_array<Synonyms>({
    {"get", "cat,read,getdata"},
    {"ls", "list,dir,ls2,getchildren"},
    {"stat", "exists"},
    {"find", "search,grep"},
    {"find --ephemeral", "getephemerals"},
    {"du", "getallchildrennumber,count"},
    {"watch", "addwatch,tail"},
    {"create", "mk,touch,add"},
    {"create -p", "mkdir"},
    {"create -t MS", "lease grant"},
    {"set", "put,update,write,setdata"},
    {"acl", "getacl,setacl,user,role,auth,chmod"},
    {"cp", "copy"},
    {"mv", "move,rename"},
    {"rm", "delete,del,remove,rmdir"},
    {"rm -r", "deleteall,rmr"},
    {"txn", "multi"},
    {"dump", "make-mirror"},
    {"history", "log"},
    {"shell", "connect,cli,zkcli"},
    {"shell setquota", "setquota"},
    {"shell listquota", "listquota,quota"},
    {"shell delquota", "delquota"},
    {"shell sync", "sync"},
    {"shell whoami", "whoami"},
    {"help connection", "addauth,login"},
    {"serve", "start,start-foreground,run,server"},
    {"up stop", "stop"},
    {"up restart", "restart"},
    {"up kill", "kill"},
    {"status", "leader,endpoint,health,cluster-health,ruok,srvr,mntr"},
    {"doctor", "alarm,check"},
    {"bench", "check perf"},
    {"sessions", "lease,cons"},
    {"sessions end", "lease revoke"},
    {"members", "reconfig,member"},
    {"members list", "config,member list"},
    {"members add", "member add"},
    {"members remove", "member remove"},
    {"members promote", "member promote"},
    {"members transfer", "move-leader"},
    {"members check", "endpoint hashkv"},
    {"backup", "snapshot"},
    {"restore", "snapshot restore"},
    {"verify", "snapshot status"},
    {"--version", "version"},
});

// A word may appear in several entries. The first entry whose subcommand the command actually has is suggested.
constexpr auto subcommand_synonyms = std::to_array<Synonyms>({
    {"list", "ls,get,show,status"},
    {"status", "ls,list"},
    {"show", "get"},
    {"remove", "rm,del,delete"},
    {"end", "rm,del,delete,remove,kill,close,revoke"},
    {"set", "add,put,create,update"},
    {"put", "add,push,enqueue"},
    {"take", "get,pop,dequeue"},
    {"transfer", "move-leader"},
});

constexpr auto shell_synonyms = std::to_array<Synonyms>({
    {"get", "cat"},
    {"ls", "list,dir"},
    {"ls -s", "ls2"},
    {"ls -R", "tree,find"},
    {"create", "mk,mkdir,touch"},
    {"set", "put,update"},
    {"delete", "rm,del,remove,rmdir"},
    {"deleteall", "rmr"},
    {"addWatch", "watch"},
    {"getAcl", "acl"},
    {"config", "members"},
});

constexpr auto option_synonyms = std::to_array<Synonyms>({
    {"--server", "-server,--endpoints,--endpoint,--host,--hosts,--zookeeper"},
    {"--auth", "--user,--password,-u"},
    {"--session-timeout", "-timeout"},
    {"--connect-timeout", "--timeout,--dial-timeout,--command-timeout"},
    {"--tls-ca", "--cacert"},
    {"--tls-cert", "--cert"},
    {"--tls-key", "--key"},
    {"--read-level", "--consistency"},
    {"--recursive", "--prefix"},
    {"--json", "--write-out,-o"},
    {"--at", "--rev"},
    {"--from", "--rev"},
});

// Options of other tools that are separate commands in Quorate.
constexpr auto option_commands = std::to_array<Synonyms>({
    {"quorate stat", "get -s,ls -s,ls -l"},
    {"quorate watch", "get -w,ls -w,stat -w"},
    {"quorate dump", "get --prefix,get -r,get --recursive"},
    {"quorate ls -r", "get --keys-only"},
});
// clang-format on

bool is_synonym(const Synonyms& row, std::string_view word) {
  return std::ranges::count(split_nonempty(row.theirs, ','), lower(word)) > 0;
}

std::string synonym_in(std::span<const Synonyms> table, std::string_view word) {
  const auto row = std::ranges::find_if(table, [word](const Synonyms& each) { return is_synonym(each, word); });
  return row == table.end() ? "" : std::string(row->ours);
}

// Returns the name that is closest to `word`, within an edit distance of 1, or 2 for a long word. If exactly one name
// begins with `word`, that name also qualifies.
std::string closest_name(std::string_view word, std::span<const std::string> names) {
  constexpr std::size_t word_bytes_max = 64;
  const std::size_t letters = word.size() - std::min(word.find_first_not_of('-'), word.size());
  if (letters < 2 || word.size() > word_bytes_max) {
    return "";
  }
  const std::string typed = lower(word);
  std::size_t distance_min = letters <= 4 ? 2 : 3;
  std::string closest;
  std::vector<std::string> longer;
  for (const std::string& name : names) {
    if (const std::size_t distance = edit_distance(typed, lower(name), /*counts_swaps_once=*/true);
        distance < distance_min) {
      distance_min = distance;
      closest = name;
    }
    if (lower(name).starts_with(typed)) {
      longer.push_back(name);
    }
  }
  return longer.size() == 1 && letters >= 3 && distance_min > 1 ? longer.front() : closest;
}

std::string available_or_closest(std::span<const Synonyms> table, std::string_view word,
                                 std::span<const std::string> names) {
  for (const Synonyms& row : table) {
    if (is_synonym(row, word) && std::ranges::count(names, row.ours) > 0) {
      return std::string(row.ours);
    }
  }
  return closest_name(word, names);
}

}  // namespace

std::string suggest_command(std::string_view word, std::string_view next, std::span<const std::string> names) {
  std::string found = synonym_in(command_synonyms, fmt::format("{} {}", word, next));
  found = found.empty() ? synonym_in(command_synonyms, word) : found;
  return found.empty() ? closest_name(word, names) : found;
}

std::string suggest_subcommand(std::string_view word, std::span<const std::string> names) {
  return available_or_closest(subcommand_synonyms, word, names);
}

std::string suggest_shell_command(std::string_view word, std::span<const std::string> names) {
  const std::string found = synonym_in(shell_synonyms, word);
  return found.empty() ? closest_name(word, names) : found;
}

std::string suggest_option(std::string_view command, std::string_view option, std::span<const std::string> names) {
  const std::string found = synonym_in(option_commands, fmt::format("{} {}", command, option));
  return found.empty() ? available_or_closest(option_synonyms, option, names) : found;
}

}  // namespace quorate::cli::manual
