#include "zookeeper/history/undo/session_reader.hpp"

#include <algorithm>
#include <ranges>
#include <vector>

#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::history {
namespace {

// Splits the sessions' tokens into lists that fit a request. If one has no token, the result
// is one empty list, which asks for the changes of all sessions.
std::vector<std::vector<std::uint64_t>> token_lists(const SessionSpans& sessions) {
  std::vector<std::vector<std::uint64_t>> lists;
  for (const SessionSpan& span : std::views::values(sessions)) {
    if (span.session.token == 0) {
      return {std::vector<std::uint64_t>()};
    }
    if (lists.empty() || lists.back().size() == wire::query_tokens_max) {
      lists.emplace_back();
    }
    lists.back().push_back(span.session.token);
  }
  return lists;
}

void merge_unseen(zk::ChangePage& page) {
  for (const zk::UnseenChange& each : page.unseen) {
    page.changes.push_back({.position = each.position,
                            .time_ms = each.time_ms,
                            .type = each.is_delete ? zk::ChangeType::deleted : zk::ChangeType::data_changed,
                            .session_token = each.session_token});
  }
  if (!page.unseen.empty()) {
    std::ranges::sort(page.changes, {}, &zk::Change::position);
  }
}

}  // namespace

zk::Result<void> SessionReader::find_viewpoint(const std::string& path, zk::Position known) {
  for (; viewpoint_ != path; viewpoint_ = path.substr(0, path.find('/', viewpoint_.size() + 1))) {
    const zk::Result<zk::ChangePage> page = pages_(viewpoint_, {.recursive = true, .from = known, .max_bytes = 1});
    if (!page) {
      return std::unexpected(page.error());
    }
    if (!page->changes.empty() && page->changes.front().position == known) {
      break;
    }
  }
  return {};
}

zk::Result<SessionReader::Coverage> SessionReader::read(const SessionSpans& sessions, std::int64_t from_ms,
                                                        std::int64_t through, bool only_deletes,
                                                        const Visit& visit) const {
  const zk::Result<zk::Position> start = position_at(pages_, from_ms - 1);
  if (!start) {
    return std::unexpected(start.error());
  }
  return read_from(sessions, *start, through, only_deletes, visit);
}

zk::Result<SessionReader::Coverage> SessionReader::read_from(const SessionSpans& sessions, zk::Position start,
                                                             std::int64_t through, bool only_deletes,
                                                             const Visit& visit) const {
  Coverage coverage;
  std::size_t count = 0;
  zk::ChangeQuery query{
      .recursive = true, .with_data = only_deletes, .with_tokens = true, .only_deletes = only_deletes};
  for (std::vector<std::uint64_t>& tokens : token_lists(sessions)) {
    query.only_tokens = std::move(tokens);
    for (query.from = start; query.from->zxid <= through && !coverage.is_cut;) {
      zk::Result<zk::ChangePage> page = pages_(viewpoint_, query);
      if (!page) {
        return std::unexpected(page.error());
      }
      merge_unseen(*page);
      for (const zk::Change& change : page->changes) {
        // A page that the server has not filtered may lack what identifies a session, so a doubtful change counts.
        const Session session = Session::of(change);
        const bool is_comparable = session.is_known() && (session.token == 0) == query.only_tokens.empty();
        if (change.position.zxid <= through && change.cause == zk::ChangeCause::request &&
            !is_ephemeral_change(change) && !(only_deletes && change.after) &&
            (!is_comparable || sessions.contains(session.key()) || sessions.contains(0))) {
          visit(change);
        }
      }
      if (page->state == zk::ChangePage::State::not_kept) {
        coverage.gap_end = std::max(coverage.gap_end, page->next);
      }
      count += page->changes.size();
      coverage.is_blind = coverage.is_blind || (page->is_incomplete && !page->has_all_unseen);
      coverage.is_cut = page->next.zxid <= through && (count > changes_max_ || page->next == query.from);
      query.from = page->next;
    }
  }
  return coverage;
}

zk::Result<SessionReader::Coverage> SessionReader::read_back(std::int64_t newest, bool only_deletes,
                                                             const Visit& visit) const {
  // A request takes up to 50 ms (H-403), and the console must finish a plan with two such searches within 10 s.
  constexpr int requests_max = 64;
  zk::ChangeQuery query{.recursive = true, .backwards = true, .from = zk::Position{newest + 1}};
  query.with_data = query.with_tokens = true;
  query.only_deletes = only_deletes;
  for (int request = 0; request < requests_max; ++request) {
    const zk::Result<zk::ChangePage> page = pages_(viewpoint_, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const zk::Change& change : page->changes) {
      if (!only_deletes ||
          (!change.after && change.cause == zk::ChangeCause::request && !is_ephemeral_change(change))) {
        visit(change);
      }
    }
    if (page->state == zk::ChangePage::State::at_end || page->next.zxid == 0 || page->next == query.from) {
      return Coverage{};
    }
    query.from = page->next;
  }
  return Coverage{.is_cut = true};
}

}  // namespace quorate::history
