// Seeds about topics: requests (T12), answers (T7), marks (T8) and patterns (T6).
#include <string>
#include <utility>

#include <google/protobuf/text_format.h>

#include "proto/center.pb.h"
#include "proto/topics.pb.h"

#include "common/base/check.h"
#include "tests/fuzz/corpus.h"

namespace baton::fuzz {
namespace {

template <class Message>
Message from_text(const std::string& text) {
  Message message;
  BATON_CHECK(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

void topic_requests_corpus() {
  enum : std::uint8_t { kClient = 0, kPeer = 4, kPass, kRestartManager, kRestartCenter };
  Bytes story;
  const auto say = [&story](const std::string& text, const std::string& payload = "",
                            std::uint8_t who = kClient) {
    story.u8(who).sized(from_text<v1::TopicRequest>(text)).sized(payload).u8(kPass).u8(1);
  };
  const auto end = [&story](const char* name) {
    save("topic_requests", name, std::exchange(story, {}).str());
  };
  const auto publish = [](const char* topic, int seq, const std::string& events) {
    return std::string("topic: '") + topic +
           "' publish { publisher { lo: 1 } seq: " + std::to_string(seq) + events + "}";
  };
  const std::string two = " event { length: 3 subject: 'a.x' } event { length: 3 entity: 'k' }";
  for (const char* payload : {"onetwo", "onetwo", "onesix", "short"})
    say(publish("t", 1, two), payload);
  say(publish("t", 3, " event { subject: 'a..b' } event { deleted: true } event {}"));
  say("topic: 't' read { start { first: true } match: 'a.#' match: '*' limit: 2 }");
  say("topic: 't' read { start { offset: 2 } limit: 4097 }");
  say("topic: 't' read { start { wall_ms: 1 } limit: 1 }");
  say("topic: 't' read { cursor { shard: 1048575 next: 4 begun: 2 } limit: 9 wait_ms: 500 }");
  story.u8(kRestartManager);
  say(publish("t", 1, two), "onetwo");
  say("topic: 't' show {}");
  say("list { cursor: 'f' }");
  end("events");

  const std::string large(1500, 'v');
  say(publish("e", 1, " event { length: 1500 entity: 'k' if_offset: 0 }"), large);
  say(publish(
          "e", 2,
          " event { entity: 'k' if_offset: 0 } event { length: 1500 entity: 'k' if_offset: 1 }"),
      large);
  say("topic: 'e' get { entity: 'k' }");
  say(publish("e", 4, " event { entity: 'k' deleted: true } event { entity: 'l' } event {}"));
  story.u8(kPass).u8(250).u8(kPass).u8(250);
  say("topic: 'e' read { start { offset: 1 } limit: 9 }");
  say("topic: 'e' read { start { first: true } limit: 9 }");
  say("topic: 'e' get { entity: 'k' }");
  end("entities");

  say(publish("t", 1, " event { length: 1500 } event { length: 1500 }"), large + large);
  say("topic: 't' change { action: TOPIC_SET keep_age_ms: 1000 keep_bytes: 2000 }");
  say("topic: 't' change { action: TOPIC_SUBSCRIBE queue: 'r' start { first: true } match: '#' "
      "ahead: 1 }");
  say("topic: 't' change { action: TOPIC_SEEK queue: 'q' start { offset: 2 } purge: true id: 7 "
      "stamp { copy: 1 } }");
  story.u8(kRestartCenter).u8(kPass).u8(250);
  say("topic: 't' change { action: TOPIC_UNSUBSCRIBE queue: 'q' }");
  say("topic: 'e' change { action: TOPIC_REMOVE }");
  say("topic: 'e' change { action: TOPIC_CREATE compact: true }");
  end("changes");

  const std::string route = " route { shard: 1048575 calendar_ms: -1 }";
  say(publish("t", 1, two) + route, "onetwo", kPeer);
  say("read { limit: 1 wait_ms: 100 }" + route, "", kPeer);
  say("get { entity: 'k' } route { shard: 1048574 }", "", kPeer);
  say("change { action: TOPIC_REMOVE }" + route, "", kPeer);
  say("show {} route { shard: 1 }", "", kPeer);
  end("forwarded");
}

// Step numbers are indexes into kSteps in client_library.cc.
void topic_answers_corpus() {
  enum : std::uint8_t { kAnswerRaw = 3, kPassTime = 12, kAnswerAllWell = 16, kUseTopics = 19 };
  Bytes story;
  story.u8(kPassTime).u8(1).u8(kAnswerAllWell).u8(kPassTime).u8(1).u8(kAnswerAllWell);
  const auto ask = [&story](std::uint64_t what, const std::string& answer,
                            const char* payload = "") {
    story.u8(kUseTopics).u8(what).u8(kPassTime).u8(2).u8(kAnswerRaw).u8(0);
    story.frame(v1::TOPIC_ANSWER, 0, from_text<v1::TopicAnswer>(answer), payload);
  };
  ask(0, "published { count: 1 offset: 5 } published { count: 4294967295 code: CONFLICT }");
  ask(0, "published { count: 1 offset: 7 }");
  ask(1, "event { offset: 5 length: 3 entity: 'k' }", "one");
  ask(1, "event { length: 9 }", "one");
  ask(2,
      "topic { name: 't' settings { keep_age_ms: 18446744073709551615 } subscription { queue: 'q' "
      "} }");
  ask(3, "topic { name: 't' }");
  ask(4, "code: NOT_FOUND uncertain: true");
  ask(5,
      "event { offset: 1 length: 1 } event { offset: 2 length: 2 wall_ms: -5 } cursor { shard: 9 "
      "next: 3 } gone: 1 caught_up: true",
      "abc");
  ask(3, "next: 'u' code: RETRY_LATER revision: 9");
  save("client_library", "topics", story.str());
}

// Step numbers are those of center_channel.cc. The item's version is one of the first indexes.
void marks_corpus() {
  enum : std::uint8_t {
    kFrame = 0,
    kCommands = 6,
    kJoin = 9,
    kPass = 10,
    kBeat = 14,
    kRestart = 15
  };
  Bytes story;
  const auto query = [&story](const std::string& text) {
    story.u8(kFrame).frame(v1::CHANNEL_QUERY, 1, from_text<v1::ChannelQuery>(text));
  };
  story.u8(kJoin).u8(kBeat).u8(kPass).u8(2);
  query(
      "catalog_write { write { item { name: 'topic/t' value: '' } item { name: 's' value: '' "
      "position: 1 } purge { queue: 'q' } } founds_topic: true }");
  story.u8(kPass).u8(2);
  auto commands = from_text<v1::ChannelCommands>(
      "command { created { shard: 1 epoch: 1 run { count: 1 queue: 'q' waits: true "
      "content_hash: 7 mark { item: 's' from: 1 to: 2 } } } } "
      "command { move_position { mark { item: 's' from: 2 to: 9 } lost: 3 } }");
  for (std::uint64_t version = 1; version <= 12; ++version) {
    v1::Created& created = *commands.mutable_command(0)->mutable_created();
    created.set_from(version);
    created.mutable_run(0)->mutable_mark()->set_version(version);
    commands.mutable_command(1)->mutable_move_position()->mutable_mark()->set_version(version);
    story.u8(kCommands).u8(2).sized(commands);
  }
  query("positions { item: 's' queue: 'q' }");
  story.u8(kCommands).u8(3).sized(from_text<v1::ChannelCommands>(
      "command { lead { shard: 1048575 term: 1 end: 5 began: 1 went_back: true } }"));
  save("center_channel", "marks", story.u8(kPass).u8(2).u8(kRestart).u8(kJoin).str());
}

}  // namespace

void topics_corpora() {
  topic_requests_corpus();
  topic_answers_corpus();
  marks_corpus();
  std::string many;
  for (int i = 0; i < 48; ++i) many += "#.a.";
  save("typed_texts", "patterns", "\017orders.eu.paid\norders.*.paid\n#.eu\n#.#.*");
  save("typed_texts", "patterns-many", "\017" + std::string("a.a.a.a.a.a.a.a.b\n") + many + "c");
}

}  // namespace baton::fuzz
