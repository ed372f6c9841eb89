#include "zookeeper/http_api/reads/history_json.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/history/differences.hpp"
#include "zookeeper/history/login_text.hpp"
#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"

namespace quorate::http_api {
namespace {

void write_image(JsonWriter& json, std::string_view key, const zk::ZnodeImage* image, std::size_t data_bytes_max) {
  if (image == nullptr) {
    json.field(key, nullptr);
    return;
  }
  json.key(key).begin_object();
  write_data(json, image->has_data ? std::optional(history::head_of(image->data, data_bytes_max)) : std::nullopt,
             image->is_null);
  json.field("data_truncated", image->data.size() > data_bytes_max);
  json.field("data_length", image->data_length);
  write_acl(json, history::acl_views(image->acl));
  json.field("kind", zk::name_of(image->kind));
  json.field("ttl_ms", image->ttl_ms > 0 ? std::optional(image->ttl_ms) : std::nullopt);
  json.text_or_null("ephemeral_owner", image->ephemeral_owner == 0 ? "" : hex_id(image->ephemeral_owner));
  json.field("czxid", hex_id(image->czxid)).field("mzxid", hex_id(image->mzxid));
  json.field("ctime_ms", image->ctime).field("mtime_ms", image->mtime);
  json.field("version", image->version).field("aversion", image->aversion).field("counter", image->wide_counter());
  json.end();
}

void write_differences(JsonWriter& json, std::string_view before, std::string_view after) {
  constexpr std::size_t places_max = 8;
  constexpr std::size_t place_bytes_max = 200;
  const history::ValueDifferences found = history::find_differences(before, after, places_max, place_bytes_max);
  const auto write_piece = [&json](std::string_view key, const history::ValuePiece& piece) {
    json.key(key).begin_object();
    write_bytes(json, piece.bytes);
    json.field("offset", piece.offset).end();
  };
  json.field("more_differences", found.has_more).key("differences").begin_array();
  for (const history::ValueDifference& place : found.places) {
    json.begin_object();
    write_piece("before", place.before);
    write_piece("after", place.after);
    json.end();
  }
  json.end();
}

}  // namespace

void ask_for_changes(ReadGate& gate, const ApiCall& call, const wire::ChangesRequest& request,
                     std::move_only_function<void(zk::ChangePage, bool was_stale)> then, bool may_refuse) {
  replica::HistoryRequest asked{.body = wire::encode_changes_request(request.path, request.query),
                                .is_local = call.caller().is_local};
  for (const auto& [scheme, id] : call.caller().credentials()) {
    asked.logins.push_back({.scheme = std::string(scheme), .id = std::string(id)});
  }
  auto receive = [call, may_refuse, then = std::move(then)](bool was_stale, MainLoop::Page page) mutable {
    if (page) {
      then(std::move(*page), was_stale);
    } else if (may_refuse && page.error() == tree::Status::unimplemented) {
      call.fail(501, "HistoryOff", "This server keeps no history, because history.enabled is false.");
    } else if (may_refuse && page.error() == tree::Status::no_auth) {
      call.fail(403, "NoAuth", "This login has no grant for the path, or it is revoked.");
    } else if (may_refuse) {
      call.fail(503, "Busy", "Too many requests for history are waiting, or its disk is slow. Try again.");
    }
  };
  gate.enter(ReadLevel::session, [call, may_refuse, asked = std::move(asked),
                                  receive = std::move(receive)](const ReadGate::Entry& entry) mutable {
    if (entry) {
      MainLoop& loop = **entry;
      asked.arrival = call.arrival(loop.replica().tree().last_zxid());
      loop.ask_history(std::move(asked), std::bind_front(std::move(receive), loop.is_stale()));
    } else if (may_refuse) {
      call.fail(entry.error());
    }
  });
}

zk::Result<zk::ChangePage> await_changes(ReadGate& gate, const ApiCall& call, const wire::ChangesRequest& request,
                                         bool may_refuse) {
  const auto page = std::make_shared<std::optional<zk::ChangePage>>();
  const auto ask = [&](std::shared_ptr<void> pending) {
    ask_for_changes(
        gate, call, request,
        [page, held = std::move(pending)](zk::ChangePage found, bool) mutable {
          *page = std::move(found);
          held.reset();
        },
        may_refuse);
  };
  if (!gate.host().wait(ask) || !*page) {
    if (may_refuse) {
      call.fail(503, "Unavailable", "This server does not answer requests for history now.");
    }
    return zk::error(zk::Code::cancelled, "");
  }
  return std::move(**page);
}

void write_sides(JsonWriter& json, const zk::ZnodeImage* before, const zk::ZnodeImage* after,
                 std::size_t data_bytes_max) {
  write_image(json, "before", before, data_bytes_max);
  write_image(json, "after", after, data_bytes_max);
  if (before == nullptr || after == nullptr) {
    return;
  }
  if (before->has_data && after->has_data && std::max(before->data.size(), after->data.size()) > data_bytes_max) {
    write_differences(json, before->data, after->data);
  }
  // An empty ACL means that it is hidden from the caller.
  if (before->acl != after->acl && !before->acl.empty() && !after->acl.empty()) {
    json.key("acl_removed").begin_object();
    write_acl(json, history::acl_views(history::entries_missing_in(before->acl, after->acl)));
    json.end();
    json.key("acl_added").begin_object();
    write_acl(json, history::acl_views(history::entries_missing_in(after->acl, before->acl)));
    json.end();
  }
}

void write_change(JsonWriter& json, const zk::Change& change, std::size_t data_bytes_max) {
  json.field("zxid", hex_id(change.position.zxid)).field("ordinal", change.position.ordinal);
  json.field("time_ms", change.time_ms).field("type", zk::name_of(change.type));
  json.field("cause", zk::name_of(change.cause)).field("path", change.path);
  if (change.author) {
    json.key("author").begin_object();
    json.text_or_null("session", change.author->session_id == 0 ? "" : hex_id(change.author->session_id));
    json.field("server", change.author->server_id).text_or_null("address", change.author->address);
    json.key("identities").begin_array();
    for (const zk::Identity& identity : change.author->identities) {
      json.value(identity.scheme + ":" + identity.id);
    }
    json.end();
    json.field("fingerprints", history::fingerprints_of(*change.author));
    json.end();
  } else {
    json.field("author", nullptr);
  }
  write_sides(json, change.before ? &*change.before : nullptr, change.after ? &*change.after : nullptr, data_bytes_max);
}

}  // namespace quorate::http_api
