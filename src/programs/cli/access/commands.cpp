#include "programs/cli/access/commands.hpp"

#include <fmt/format.h>
#include <functional>
#include <quorate/client.hpp>
#include <ranges>
#include <utility>
#include <vector>

#include "programs/cli/access/effect_text.hpp"
#include "programs/cli/caps/targets.hpp"
#include "programs/cli/connect/outage.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/upgrade_refusal.hpp"
#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/past/rule_history.hpp"
#include "programs/cli/reports/api.hpp"
#include "support/auth/key_store.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "support/net/tls/client_trust.hpp"
#include "zookeeper/client/answers.hpp"
#include "zookeeper/client/public/client_calls.hpp"
#include "zookeeper/history/login_text.hpp"
#include "zookeeper/history/rule_changes.hpp"
#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::cli::grants {
namespace {

using Kind = tree::AccessRule::Kind;
using reports::Json;
using reports::text_at;

// Returns the body of the reply.
zk::Result<std::string> send(const zk::Client& session, client::Request request) {
  const auto body_of = [](const client::Answer& answer) -> zk::Result<std::string> {
    const zk::Result<void> done = client::answers::nothing(answer);
    return done ? zk::Result<std::string>(answer.body) : std::unexpected(done.error());
  };
  return client::ClientCalls(*client::Runtime::of(session))
      .blocking(client::Operation<std::string>{.request = std::move(request), .decode = body_of}, {});
}

zk::Result<Json> get_access(const zk::Client& session, std::string request) {
  const auto body = send(session, {.opcode = wire::Opcode::get_access, .body = std::move(request)});
  if (!body) {
    return std::unexpected(body.error());
  }
  return reports::parse_answer(std::string(wire::Reader(*body).read_string()));
}

zk::Result<Json> ask(const zk::Client& session, const wire::AccessQuery& query) {
  return get_access(session, wire::encode_access_query(query));
}

// A server closes the connection on an opcode that it does not know, so this asks first.
zk::Result<void> prepare(zk::Client& session) {
  const auto offered = send(session, client::Operations::server_facts().request);
  if (offered ? !offered->contains("changeAccess") : offered.error().code == zk::Code::no_node) {
    return zk::error(zk::Code::system_error, "this is not a Quorate server");
  }
  return offered ? session.sync("/") : std::unexpected(offered.error());
}

zk::Error explained(zk::Error error, const zk::Client& session) {
  if (error.code == zk::Code::no_auth) {
    error.message =
        "this needs an operator or the super user, and others can only check their own identity; check your login and "
        "its password";
  } else if (error.code == zk::Code::unimplemented) {
    if (std::string refusal = ask_upgrade_refusal(session); !refusal.empty()) {
      error.message = std::move(refusal);
    }
  } else if (error.code == zk::Code::no_node) {
    error.message = "there is no such rule; see quorate access list";
  } else if (error.code == zk::Code::quota_exceeded) {
    error.message = "a cluster has at most 50,000 rules, of 20 MiB together; remove one first";
  } else if (error.code == zk::Code::bad_arguments) {
    error.code = zk::Code::system_error;
    error.message =
        "nobody can revoke the super user, its certificate from quorate init, or a server: replace the password or the "
        "authority instead. To revoke the login that you are using, log in as another operator";
  }
  return error;
}

using Action = std::function<zk::Result<void>(const zk::Client&, const std::string& path)>;

zk::Result<void> prepare_and_run(zk::Client& session, const Action& action, const std::string& path) {
  if (auto prepared = prepare(session); !prepared) {
    return prepared;
  }
  if (auto done = action(session, path); !done) {
    return done;
  }
  return flush_stdout();
}

int with_session(const AccessOptions& options, const Action& action) {
  const auto cluster = ClusterTarget::find(options.connection, ClusterTarget::Role::administrator);
  zk::Result<zk::Client> session =
      cluster ? connect_client(cluster->client_options()) : std::unexpected(cluster.error());
  if (!session) {
    return report_failure("access", session.error());
  }
  const std::string chroot = options.path.empty() ? "" : cluster->chroot();
  const std::string path = options.path == "/" && !chroot.empty() ? chroot : chroot + options.path;
  const zk::Result<void> done = prepare_and_run(*session, action, path);
  return done ? 0 : report_failure("access", with_outage(explained(done.error(), *session), cluster->client_options()));
}

int refuse(std::string_view why) {
  return report_failure("access", zk::error(zk::Code::bad_arguments, std::string(why)).error());
}

// A rule that can match nobody, or no path, would protect nothing and look as if it did.
std::string_view doubt_about(const tree::AccessRule& rule) {
  const auto is_doubted = [](replica::CapScope scope, std::string_view target) {
    return !caps::doubt_about_target({.scope = scope, .target = std::string(target), .rates = {}}).empty();
  };
  if (is_login(rule.identity) && is_doubted(replica::CapScope::identity, public_name(rule.identity))) {
    return "name one identity exactly as quorate sessions shows it, without patterns or blanks around commas, such as "
           "x509:CN=billing,O=Example";
  }
  constexpr std::size_t hash_bytes_min = 24;
  const std::size_t hash_bytes = rule.identity.id.size() - public_id(rule.identity).size();  // With its colon.
  if (hash_bytes > 0 && (hash_bytes <= hash_bytes_min || hash_bytes % 4 != 1)) {
    return "a digest identity has the hash of USER:PASSWORD in Base64, as in an ACL, and not the password";
  }
  return rule.target.contains('*') || rule.target.contains(",/")
             ? "a rule names one exact path, such as /billing, and covers all znodes below it; it takes no pattern or "
               "list"
             : "";
}

std::string decision_text(const Json& decision) {
  const auto allows = [&decision](const char* key) { return reports::member_of(decision, key) == true; };
  const auto denies = [&decision](const char* key) { return reports::member_of(decision, key) == false; };
  const bool has_no_others = !allows("create") && !allows("delete") && !allows("admin");
  const char* const rights = denies("read") && denies("write")   ? "may neither read nor write"
                             : allows("read") && allows("write") ? "may read and write"
                             : allows("read")  ? (denies("write") && has_no_others ? "may only read" : "may read")
                             : allows("write") ? (denies("read") && has_no_others ? "may only write" : "may write")
                                               : "may have access to";
  return fmt::format("{} {} {}. {}", text_at(decision, "identity"), rights, name_for_stdout(text_at(decision, "path")),
                     text_at(decision, "reason"));
}

// A server of 0.7.0 answers only for reading and writing.
std::string permissions_text(const Json& decision) {
  std::string text;
  for (const char* key : {"read", "write", "create", "delete", "admin"}) {
    if (decision.contains(key)) {
      const Json& answer = reports::member_of(decision, key);
      append_item(text, fmt::format("{}: {}", key, answer.is_null() ? "depends" : answer == true ? "yes" : "no"), ", ");
    }
  }
  return text;
}

void print_json(const Json& json) {
  print_line(json.dump(-1, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace));
}

// Says what holds after the change, which other rules may still override.
std::string outcome_text(const zk::Client& session, const tree::AccessChange& change) {
  const tree::AccessRule& rule = change.rule;
  const std::string name = public_name(rule.identity);
  if (rule.kind == Kind::operates) {
    return fmt::format("{} is {} operator.", name, change.removes ? "no longer an" : "an");
  }
  if (rule.kind == Kind::revoked) {
    const std::string what = rule.target.empty() ? name : fmt::format("The certificate {} of {}", rule.target, name);
    return what + (change.removes ? " is reinstated." : " is revoked.");
  }
  const auto decision =
      ask(session, {.target = rule.target, .identity = rule.is_grant() ? rule.identity : tree::anyone});
  if (rule.is_grant() || !decision) {
    return decision ? decision_text(*decision) : "The rule is changed.";
  }
  return fmt::format("{} is {}closed. Grants at or above it still apply. For a client without a grant of its own: {}",
                     name_for_stdout(rule.target), change.removes ? "no longer " : "", text_at(*decision, "reason"));
}

// A change goes ahead even if its effect is unknown, because a revocation may be urgent.
zk::Result<void> make_change(const zk::Client& session, const tree::AccessChange& change,
                             const AccessOptions& options) {
  const zk::Result<Json> effect = get_access(session, wire::encode_access_change(change));
  if (options.is_dry_run && !effect) {
    return std::unexpected(effect.error());
  }
  std::string outcome = "Nothing was changed. Without --dry-run, this would have " + describe(change) + ".";
  if (!options.is_dry_run) {
    const auto done =
        send(session, {.opcode = wire::Opcode::change_access, .body = wire::encode_access_change(change)});
    if (!done) {
      return std::unexpected(done.error());
    }
    outcome = outcome_text(session, change);
  }
  if (options.as_json) {
    print_json({{"message", outcome}, {"dry_run", options.is_dry_run}, {"effect", effect.value_or(Json())}});
  } else {
    print_line(outcome);
  }
  (void)flush_stdout();
  if (effect) {
    report_effect(*effect, change, options.is_dry_run, /*lists_clients=*/!options.as_json);
  } else {
    report("access", "it is not known whom this affects, so check its spelling: " + effect.error().message);
  }
  return {};
}

void print_rule_change(const zk::Change& change, bool as_json) {
  const tree::AccessChange step = history::rule_change_of(change);
  if (!as_json) {
    print_line(fmt::format("{}  {}  {}  {}", past::time_text(change.time_ms), hex_id(change.position.zxid),
                           history::author_text(change), describe(step)));
    return;
  }
  JsonWriter json = json_line();
  json.field("zxid", hex_id(change.position.zxid)).field("time_ms", change.time_ms);
  json.field("author", history::author_text(change)).field("removed", step.removes);
  replica::write_rule(json, step.rule);
  print_line(json.finish());
}

}  // namespace

int run_change(const AccessOptions& options, Kind kind, bool removes) {
  tree::AccessChange change{
      .rule = {.kind = kind, .identity = tree::parse_identity(options.identity), .target = options.path},
      .removes = removes};
  std::vector<net::tls::CertificateName> certificates;
  if (!options.certificate.empty()) {
    const Result<auth::StoreContent> file =
        auth::read_store({.path = options.certificate, .password = {}, .password_path = {}});
    certificates = net::tls::name_leaves(file ? auth::decode_trust_store(file->bytes, "").value_or("") : "");
    if (certificates.size() != 1) {
      return refuse(file ? options.certificate + " must be a PEM file with the certificate of one client"
                         : file.error().message);
    }
    change.rule = {
        .kind = kind, .identity = {.scheme = "x509", .id = certificates[0].subject}, .target = certificates[0].id};
  }
  std::string_view fault = tree::AccessTable::fault_of(change);
  fault = fault.empty() && !removes && certificates.empty() ? doubt_about(change.rule) : fault;
  if (!fault.empty()) {
    return refuse(fault);
  }
  return with_session(options, [&](const zk::Client& session, const std::string& path) -> zk::Result<void> {
    change.rule.target = path.empty() ? change.rule.target : std::string_view(path);
    return make_change(session, change, options);
  });
}

int run_list(const AccessOptions& options) {
  return with_session(options, [&options](const zk::Client& session, const std::string& /*path*/) -> zk::Result<void> {
    const zk::Result<Json> all = ask(session, {});
    if (!all) {
      return std::unexpected(all.error());
    }
    std::vector<std::vector<std::string>> rows{{"rule", "identity", "path or certificate"}};
    for (const Json& rule : reports::member_of(*all, "rules")) {
      rows.push_back({text_at(rule, "kind"), text_at(rule, "identity"),
                      name_for_stdout(text_at(rule, "path")) + text_at(rule, "certificate")});
    }
    if (options.as_json) {
      print_json(*all);
    } else if (rows.size() > 1) {
      reports::print_table(std::move(rows));
    } else {
      print_line("There are no rules, so only ACLs protect the znodes.");
    }
    return {};
  });
}

int run_history(const AccessOptions& options) {
  return with_session(options, [&options](const zk::Client& session, const std::string& /*path*/) -> zk::Result<void> {
    const auto found = past::read_rule_history(session);
    if (!found) {
      return std::unexpected(found.error());
    }
    for (const zk::Change& change : std::views::reverse(found->changes)) {
      print_rule_change(change, options.as_json);
    }
    if (!found->unknown.empty() && flush_stdout()) {
      report("access", fmt::format("changes within the zxids {} may be missing: this server's history does not cover "
                                   "them, or a release before 0.6.0 wrote it",
                                   history::ranges_text(found->unknown)));
    }
    return {};
  });
}

int run_check(const AccessOptions& options) {
  const tree::AccessRule rule{
      .kind = Kind::reads, .identity = tree::parse_identity(options.identity), .target = options.path};
  if (const std::string_view fault = tree::AccessTable::fault_of({.rule = rule, .removes = true}); !fault.empty()) {
    return refuse(fault);
  }
  return with_session(options, [&](const zk::Client& session, const std::string& path) -> zk::Result<void> {
    const zk::Result<Json> decision = ask(session, {.target = path, .identity = rule.identity});
    if (!decision) {
      return std::unexpected(decision.error());
    }
    if (options.as_json) {
      print_json(*decision);
    } else {
      print_line(decision_text(*decision));
      print_line(permissions_text(*decision));
    }
    return {};
  });
}

}  // namespace quorate::cli::grants
