#pragma once

// One member of a SWIM group (Das, Gupta and Motivala, DSN 2002), with push-pull anti-entropy (Demers and others, PODC
// 1987) and Lifeguard's adaptive timeouts (Dadgar, Phillips and Currey, 2018).

#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "simulation/lab/gossip/record.hpp"

namespace quorate::lab::gossip {

// The updates that are piggybacked on every message of the failure detector (SWIM section 4.1).
struct News {
  Record sender;
  // The sender's record of the receiver. A suspected member thus learns of the suspicion from any message (L-403).
  Record receiver;
  std::vector<Update> updates;
  std::optional<Value> value;
};

// A probe of `target` by `origin`. If a third member relays it, both the ping and the ack pass through that member.
struct Probe {
  Id origin = 0;
  Id target = 0;
  std::uint64_t number = 0;
  News news;

  void describe(Fields& fields) const;
  [[nodiscard]] std::size_t bytes() const;
};
using Ping = Tagged<"ping", Probe>;
using PingReq = Tagged<"ping-req", Probe>;
using Ack = Tagged<"ack", Probe>;
struct PushPull {
  static constexpr std::string_view type = "push-pull";
  bool is_reply = false;
  std::vector<Record> view;
  Value value;

  void describe(Fields& fields) const { fields.add("reply", is_reply).add("value", value.text); }
  [[nodiscard]] std::size_t bytes() const { return 24 + 9 * view.size() + value.text.size(); }
};
using Message = std::variant<Ping, PingReq, Ack, PushPull>;

struct Options {
  Id members = 0;
  Time period = 0;
  unsigned relays = 0;  // The number of members that are asked to probe indirectly (SWIM's k).
  unsigned lambda = 0;  // An update is sent lambda x Limits::scale times.
  bool has_anti_entropy = true;
  std::string variant;
};

// Observes the members' actions, so that invariants can be checked without scanning whole views after every step.
class Monitor {
 public:
  virtual ~Monitor() = default;
  virtual void heard(Id member, const Update& update) = 0;
  // Also called when a suspicion is confirmed, with a record that has not changed.
  virtual void recorded(Id member, Id subject, const Record& before, const Record& after) = 0;
  virtual void probed(Id member, Id target) = 0;
  virtual void sent(Id member, const News& news) = 0;
  virtual void adopted(Id member, const Value& value) = 0;
  virtual void acknowledged(const Value& value) = 0;
};

class Member final : public TypedNode<Message> {
 public:
  // `stored` is the member's own last write, which is its only durable state. Unless `knows_everybody` is set, the
  // member knows only members 1 and 2, and joins through them.
  Member(World& world, Id id, const Options& options, Monitor& monitor, Value& stored, bool knows_everybody);

  void start() override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void on_message(Id from, const Message& message) override;
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  void hear(const Update& update);
  void leave();

  // Indexed by id.
  [[nodiscard]] const std::vector<Record>& view() const { return view_; }
  [[nodiscard]] const Value& value() const { return value_; }

 private:
  struct Suspicion {
    std::set<Id> accusers;
    unsigned periods = 0;
  };
  struct Rumour {
    Update update;
    unsigned sends = 0;
  };

  void begin_period();
  Id next_target();
  void probe_indirectly();
  void suspect(Id target);
  void age_suspicion(Id subject);
  void refute(const Record& accusation);
  void record(const Update& update);
  void adopt(const Value& value);
  News news_for(Id to);
  void take(Id from, const News& news);
  void exchange_state();
  void on(Id from, const Ping& ping);
  void on(Id from, const PingReq& request);
  void on(Id from, const Ack& ack);
  void on(Id from, const PushPull& state);
  template <class Predicate>
  std::vector<Id> pick(std::size_t count, Predicate is_wanted);

  const Options& options_;
  Limits limits_;
  Monitor& monitor_;
  Value& stored_;
  bool has_joined_;

  std::vector<Record> view_;
  std::map<Id, Suspicion> suspicions_;
  std::map<Id, Rumour> rumours_;  // One for each subject, so the newest replaces the others (L-405).
  Value value_;
  unsigned value_sends_left_ = 0;

  std::vector<Id> probe_order_;  // All known members but this one.
  std::size_t probe_next_ = 0;
  std::uint64_t probe_number_ = 0;
  Id unanswered_ = 0;  // The target of this period's probe, until its ack arrives.
  // Lifeguard's local health multiplier. It lengthens the probe timeouts when this member itself seems to be slow.
  unsigned slowness_ = 0;
};

}  // namespace quorate::lab::gossip
