#include "cli/access/commands.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <quorate/client.hpp>
#include <utility>
#include <vector>

#include "auth/key_store.hpp"
#include "base/json_writer.hpp"
#include "cli/caps/targets.hpp"
#include "cli/connect/outage.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/reports/api.hpp"
#include "client/answers.hpp"
#include "client/api/client_calls.hpp"
#include "net/tls/client_trust.hpp"
#include "tree/access/access_table.hpp"
#include "wire/zookeeper/access_requests.hpp"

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

zk::Result<Json> ask(const zk::Client& session, const wire::AccessQuery& query) {
  const auto body = send(session, {.opcode = wire::Opcode::get_access, .body = wire::encode_access_query(query)});
  if (!body) {
    return std::unexpected(body.error());
  }
  return reports::parse_answer(std::string(wire::Reader(*body).read_string()));
}

// A server closes the connection on an opcode that it does not know, so this asks first.
zk::Result<void> prepare(zk::Client& session) {
  const auto offered = send(session, client::Operations::server_facts().request);
  if (offered ? !offered->contains("changeAccess") : offered.error().code == zk::Code::no_node) {
    return zk::error(zk::Code::system_error, "this server is ZooKeeper, or a Quorate release without quorate access");
  }
  return offered ? session.sync("/") : std::unexpected(offered.error());
}

zk::Error explained(zk::Error error) {
  if (error.code == zk::Code::no_auth) {
    error.message =
        "this needs an operator or the super user, and others can only check their own identity; check your login and "
        "its password";
  } else if (error.code == zk::Code::unimplemented) {
    error.message = "the first rule needs feature level 12. Upgrade all members, and have them all running";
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

int with_session(const AccessOptions& options, const Action& action) {
  const auto cluster = ClusterTarget::find(options.connection, ClusterTarget::Role::administrator);
  zk::Result<zk::Client> session =
      cluster ? connect_client(cluster->client_options()) : std::unexpected(cluster.error());
  if (!session) {
    return report_failure("access", session.error());
  }
  const std::string chroot = options.path.empty() ? "" : cluster->chroot();
  zk::Result<void> done = prepare(*session);
  done = done ? action(*session, options.path == "/" && !chroot.empty() ? chroot : chroot + options.path) : done;
  done = done ? flush_stdout() : done;
  return done ? 0 : report_failure("access", with_outage(explained(done.error()), cluster->client_options()));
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
  const bool reads = reports::member_of(decision, "read") == true;
  const bool writes = reports::member_of(decision, "write") == true;
  return fmt::format(
      "{} may {} {}. {}", text_at(decision, "identity"),
      reads ? (writes ? "read and write" : "only read") : (writes ? "only write" : "neither read nor write"),
      name_for_stdout(text_at(decision, "path")), text_at(decision, "reason"));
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
    return what + (change.removes ? " is reinstated." : " is revoked, and its sessions are being ended.");
  }
  const auto decision =
      ask(session, {.target = rule.target, .identity = rule.is_grant() ? rule.identity : tree::anyone});
  if (rule.is_grant() || !decision) {
    return decision ? decision_text(*decision) : "The rule is changed.";
  }
  return fmt::format("{} is {}closed. Grants at or above it still apply. For a client without a grant of its own: {}",
                     name_for_stdout(rule.target), change.removes ? "no longer " : "", text_at(*decision, "reason"));
}

// A misspelled revocation succeeds, and shuts nobody out.
void warn_about(const zk::Client& session, const tree::AccessRule& rule) {
  if (rule.kind != Kind::revoked || !rule.target.empty()) {
    return;
  }
  const std::string name = public_name(rule.identity);
  const auto names_it = [&name](const Json& each) { return text_at(each, "identity") == name; };
  if (const auto all = ask(session, {});
      all && std::ranges::count_if(reports::member_of(*all, "rules"), names_it) == 1) {
    report("access", fmt::format("no other rule names {}, so check its spelling", name));
  }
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
    const auto done =
        send(session, {.opcode = wire::Opcode::change_access, .body = wire::encode_access_change(change)});
    if (!done) {
      return std::unexpected(done.error());
    }
    const std::string outcome = outcome_text(session, change);
    print_line(options.as_json ? json_line().field("message", outcome).finish() : outcome);
    if (!removes) {
      warn_about(session, change.rule);
    }
    return {};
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
    }
    return {};
  });
}

}  // namespace quorate::cli::grants
