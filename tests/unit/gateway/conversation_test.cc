#include "gateway/http/conversation.h"

#include <array>
#include <vector>

#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/support/memory_stream.h"

namespace baton::http {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Catch::EndsWith;
using Catch::StartsWith;

// A loop in which time also passes while a closure runs.
struct WorkingLoop final : Loop {
  [[nodiscard]] MonoTime now() const override { return manual.now() + worked; }
  [[nodiscard]] WallTime wall_now() const override { return manual.wall_now(); }
  void post(Closure closure) override { manual.post(std::move(closure)); }
  TimerId call_at(MonoTime at, Closure closure) override {
    return manual.call_at(at - worked, std::move(closure));
  }
  void cancel(TimerId timer) override { manual.cancel(timer); }

  testing::ManualLoop manual;
  Duration worked{};
};

// Echoes path and body. The test itself answers requests for /later.
struct Talk {
  Talk() { conversation->start(); }

  void handle(const ExchangePtr& exchange) {
    ++handled;
    if (exchange->request.path == "/later") {
      waiting = exchange;
    } else {
      exchange->respond(
          {200, kTextType, "<" + exchange->request.path + exchange->request.body + ">"});
    }
  }
  std::string say(std::string_view bytes) {
    caller.send(bytes);
    return caller.receive();
  }
  void pass(Duration time) {
    loop.advance(time);
    conversation->check_deadlines();
  }

  testing::ManualLoop loop;
  testing::MemoryCaller caller;
  int handled = 0;
  ExchangePtr waiting;
  ServerState server{loop, 1 << 20};
  std::shared_ptr<Conversation> conversation = std::make_shared<Conversation>(
      server, caller.stream(), [this](const ExchangePtr& exchange) { handle(exchange); },
      [this] { conversation.reset(); });
};

std::string get(const std::string& path) { return "GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n"; }
std::string post(std::size_t bytes, const std::string& headers = "") {
  return "POST /p HTTP/1.1\r\nContent-Length: " + std::to_string(bytes) + "\r\n" + headers + "\r\n";
}

TEST_CASE("pipelined requests take effect and are answered in their order") {
  Talk talk;
  CHECK(talk.say(get("/later") + get("/second")).empty());
  CHECK(talk.handled == 1);
  talk.waiting->respond({200, kTextType, "<first>"});
  CHECK_THAT(talk.caller.receive(), Contains("<first>HTTP/1.1 200") && EndsWith("</second>"));
  CHECK_FALSE(talk.caller.closed());
}

TEST_CASE("requests are the same however their bytes are cut") {
  const std::string all =
      post(3) + "abc\r\n" + get("http://x/far?q") +
      "POST /c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nde\r\n1\r\nf\r\n0\r\n\r\n";
  const std::string whole = Talk().say(all);
  CHECK_THAT(whole, Contains("</pabc>") && Contains("</far>") && EndsWith("</cdef>"));
  for (std::size_t size = 1; size < all.size(); ++size) {
    Talk talk;
    std::string said;
    for (std::size_t at = 0; at < all.size(); at += size) said += talk.say(all.substr(at, size));
    CHECK(said == whole);
  }
}

TEST_CASE("HEAD gets the header of GET and no body") {
  CHECK(Talk().say("HEAD /a HTTP/1.1\r\n\r\n") + "</a>" == Talk().say(get("/a")));
}

TEST_CASE("what cannot be read as a request gets a problem and the end of the connection") {
  const auto [bytes, status] = GENERATE(table<std::string, std::string>({
      {"\x16\x03\x01 a handshake", "400"},
      {"GET / HTTP/1.1\nHost: x\n\n", "400"},
      {"GET /a b HTTP/1.1\r\n\r\n", "400"},
      {post(1, "Content-Length: 2\r\n"), "400"},
      {post(1, "Transfer-Encoding: chunked\r\n"), "400"},
      {post(1, "Transfer-Encoding: gzip\r\n"), "400"},
      {post(2 << 20, "Expect: 100-continue\r\n"), "413"},
      {get("/" + std::string(kHeaderBytesMax, 'a')), "431"},
      {"POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" +
           std::string(kHeaderBytesMax, 'a'),
       "431"},
  }));
  Talk talk;
  CHECK_THAT(talk.say(bytes),
             StartsWith("HTTP/1.1 " + status) && Contains("application/problem+json"));
  CHECK(talk.caller.closed());
  CHECK(talk.handled == 0);
}

TEST_CASE("a body is asked for, and has the more time the more of it comes") {
  Talk talk;
  CHECK(talk.say(post(1 << 20, "Expect: 100-continue\r\n")) == "HTTP/1.1 100 Continue\r\n\r\n");
  talk.say(std::string(320 << 10, 'x'));
  talk.pass(19s);
  CHECK(talk.caller.receive().empty());
  talk.pass(2s);
  CHECK_THAT(talk.caller.receive(), StartsWith("HTTP/1.1 408"));
  CHECK(talk.server.body_bytes == 0);
}

TEST_CASE("Expect is answered even without a body, but not in HTTP/1.0") {
  CHECK_THAT(Talk().say(post(0, "Expect: 100-Continue\r\n")),
             StartsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200"));
  CHECK(Talk().say("POST / HTTP/1.0\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n").empty());
}

TEST_CASE("the absolute form names the host and the path") {
  const auto [target, host, path, query] =
      GENERATE(table<std::string, std::string, std::string, std::string>({
          {"HTTP://a:1/b/c?d", "a:1", "/b/c", "d"},
          {"https://a", "a", "/", ""},
          {"http://a?b=/c", "a", "/", "b=/c"},
          {"/b?http://a/", "x", "/b", "http://a/"},
      }));
  const std::string all = get(target);
  std::string_view bytes = all;
  RequestReader reader(0);
  CHECK_FALSE(reader.read(bytes));
  CHECK(reader.request().header("host") == host);
  CHECK(reader.request().path == path);
  CHECK(reader.request().query == query);
}

TEST_CASE("a proxy's prefix is taken only if it is a plain path") {
  const auto [header, prefix] = GENERATE(table<std::string, std::string>({
      {"/Baton/", "/Baton"},
      {"/a/, /b%20c", "/a/b%20c"},
      {"/", ""},
      {"//other.example", "none"},
      {"/\\other.example", "none"},
      {"https://other.example", "none"},
      {"/a\"b", "none"},
      {"/" + std::string(200, 'a'), "none"},
  }));
  const std::string all = post(0, "X-Forwarded-Prefix: " + header + "\r\n");
  std::string_view bytes = all;
  RequestReader reader(0);
  CHECK_FALSE(reader.read(bytes));
  CHECK(reader.request().prefix.value_or("none") == prefix);
}

TEST_CASE("costly requests take turns, and leave the loop to others in between") {
  WorkingLoop loop;
  std::string order;
  ServerState server{loop, 0};
  const auto handle = [&](const ExchangePtr& exchange) {
    loop.worked += LoopShare::kStretchMax;
    order += exchange->request.path;
    exchange->respond({204});
  };
  std::array<testing::MemoryCaller, 2> callers;
  std::vector<std::shared_ptr<Conversation>> conversations;
  for (testing::MemoryCaller& caller : callers) {
    conversations.push_back(std::make_shared<Conversation>(server, caller.stream(), handle, [] {}));
    conversations.back()->start();
  }
  callers[0].send(get("/a") + get("/a") + get("/a"));
  callers[1].send(get("/b") + get("/b"));
  callers[1].stop_sending();
  do {
    order += ' ';
  } while (loop.manual.run_one());
  CHECK(trimmed(order) == "/a /a /b /a /b");
  callers[1].receive();
  CHECK(callers[1].closed());
}

TEST_CASE("large texts are left to the worker") {
  Talk talk;
  testing::ManualWorker worker(talk.loop);
  talk.server.worker = &worker;
  talk.say(get("/later"));
  std::string steps;
  const auto text = std::make_shared<char>();
  const auto set_aside = [&](std::size_t bytes) {
    talk.waiting->aside(
        bytes, [&steps, text] { return steps += "make "; },
        [&](const std::string& made) {
          steps = made + "then ";
          talk.waiting->hooks = {.on_gone = [&] { steps += "gone"; },
                                 .on_closing = [&] { steps += "closing"; }};
        });
  };
  set_aside(kLoopBytesMax);
  CHECK(std::exchange(steps, "") == "make then ");
  talk.waiting->hooks = {};
  set_aside(kLoopBytesMax + 1);
  CHECK(steps.empty());
  std::string wanted = "make then ";
  SECTION("and the handler goes on afterwards") {}
  SECTION("and the handler then learns that its caller has hung up") {
    talk.caller.stop_sending();
    wanted += "gone";
  }
  SECTION("or that the door closes") {
    talk.conversation->wind_up();
    wanted += "closing";
  }
  SECTION("and are freed at once when the connection breaks") {
    talk.caller.break_off();
    CHECK(text.use_count() == 1);
    wanted = "";
  }
  testing::run_until_idle(talk.loop, worker);
  CHECK(steps == wanted);
}

TEST_CASE("a header that trickles in gains no time") {
  Talk talk;
  for (const char byte : std::string("GET /slowly")) {
    CHECK(talk.say({&byte, 1}).empty());
    talk.pass(1s);
  }
  CHECK_THAT(talk.caller.receive(), StartsWith("HTTP/1.1 408"));
}

TEST_CASE("an idle connection is closed, one that waits for its answer is not") {
  Talk talk;
  talk.say(get("/later"));
  talk.pass(5min);
  talk.waiting->respond({204});
  CHECK_THAT(talk.caller.receive(), StartsWith("HTTP/1.1 204") && !Contains("Content-Length"));
  talk.pass(70s);
  CHECK_FALSE(talk.caller.closed());
  talk.pass(10s);
  CHECK(talk.caller.closed());
}

TEST_CASE("a caller who does not read is not read from") {
  Talk talk;
  int sent = 0;
  for (; talk.caller.reading(); ++sent) talk.caller.send(get("/a"));
  CHECK(talk.handled < 500);
  SECTION("until it reads") {
    while (!talk.caller.receive().empty()) {
    }
    CHECK(talk.handled == sent);
  }
  SECTION("and is cut off in the end") {
    talk.pass(31s);
    CHECK(talk.caller.closed());
  }
}

TEST_CASE("a caller who stops sending is answered, unless the handler takes that for hanging up") {
  Talk talk;
  talk.say(get("/later"));
  const bool waits_long = GENERATE(false, true);
  bool gone = false;
  if (waits_long) talk.waiting->hooks.on_gone = [&] { gone = true; };
  talk.caller.stop_sending();
  talk.waiting->respond({204});
  CHECK(gone == waits_long);
  CHECK(talk.caller.receive().empty() == waits_long);
  CHECK(talk.caller.closed());
}

TEST_CASE("a brief wait is answered after a half-close, but not after a hang-up") {
  Talk talk;
  talk.say(get("/later"));
  bool gone = false;
  talk.waiting->hooks = {.on_gone = [&] { gone = true; }, .brief = true};
  SECTION("the end follows the request") {
    talk.caller.stop_sending();
    talk.pass(3s);
    talk.waiting->respond({204});
    CHECK_THAT(talk.caller.receive(), StartsWith("HTTP/1.1 204 No Content\r\n"));
    CHECK_FALSE(gone);
  }
  SECTION("the first word of the answer meets a reset") {
    talk.caller.stop_sending();
    CHECK(talk.caller.receive() == "HTTP/1.1 ");
    talk.caller.break_off();
    CHECK(gone);
  }
  SECTION("the end comes later") {
    talk.pass(1s);
    talk.caller.stop_sending();
    CHECK(gone);
  }
  CHECK(talk.caller.closed());
}

TEST_CASE("a caller has time to read what the buffers on the way have taken") {
  const auto [taken, time] =
      GENERATE(table<std::size_t, Duration>({{100 << 10, 30s}, {2 << 20, 128s}, {8 << 20, 5min}}));
  Talk talk;
  talk.say(get("/later"));
  talk.waiting->begin_stream({200, kTextType});
  talk.waiting->write(std::string(taken, 'x'));
  talk.caller.receive();
  talk.waiting->write("more");
  talk.pass(time - 1s);
  CHECK_FALSE(talk.caller.closed());
  talk.pass(2s);
  CHECK(talk.caller.closed());
}

TEST_CASE("a caller who left before its handler began to wait keeps no connection and no body") {
  Talk talk;
  talk.say("POST /later HTTP/1.1\r\nContent-Length: 1000\r\n\r\n" + std::string(1000, 'x'));
  talk.caller.stop_sending();
  talk.waiting->hooks.on_gone = [] {};
  talk.pass(1s);
  CHECK(talk.caller.closed());
  CHECK(talk.waiting->request.body.capacity() < 1000);
}

TEST_CASE("a door that closes ends a stream with its last chunk") {
  Talk talk;
  talk.say(get("/later"));
  talk.waiting->hooks.on_closing = [&] { talk.waiting->end_stream(); };
  talk.waiting->begin_stream({200, kTextType});
  talk.waiting->write("twelve bytes");
  talk.conversation->wind_up();
  CHECK_THAT(talk.caller.receive(), EndsWith("\r\n\r\nc\r\ntwelve bytes\r\n0\r\n\r\n"));
  CHECK(talk.caller.closed());
}

TEST_CASE("only what is large is compressed, and only for callers who accept it") {
  const auto gzipped = [](std::size_t bytes, const std::string& accepted) {
    return Talk()
               .say(post(bytes, "Accept-Encoding: " + accepted + "\r\n") + std::string(bytes, 'x'))
               .find("Content-Encoding: gzip") != std::string::npos;
  };
  CHECK(gzipped(5000, "br, GZIP;q=0.5"));
  CHECK_FALSE(gzipped(100, "gzip"));
  CHECK_FALSE(gzipped(5000, "gzip;q=0, br"));
}

TEST_CASE("no value can begin another header") {
  std::string headers;
  add_header(headers, "A", "b\r\nSet-Cookie: c");
  CHECK(headers == "A: b  Set-Cookie: c\r\n");
}

}  // namespace
}  // namespace baton::http
