#include "programs/baton/topic/topic_printer.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/time_text.h"
#include "common/base/text/visible.h"
#include "common/base/topic_rules.h"

namespace baton::commands {
namespace {

constexpr Millis kLookAtPipeEvery{250};

Json topic_event_json(const client::TopicEvent& event) {
  Json json{{"offset", event.offset.value()}, {"time", rfc3339(event.time.ms)}};
  if (!event.subject.empty()) json["subject"] = event.subject;
  if (!event.entity.empty()) json["entity"] = event.entity;
  event.deleted ? void(json["deleted"] = true) : put_bytes(json, "payload", event.payload);
  return json;
}

class TopicPrinter {
 public:
  TopicPrinter(Runtime& runtime, const TopicReadFlags& flags) : runtime_(runtime), flags_(flags) {}

  void start() {
    client_ = runtime_.make_client();
    if (!client_) return;
    topics_ = client_->open_topics({}).value();
    const client::ReadOptions options{
        client::parse_topic_start(flags_.from, runtime_.loop().wall_now()).value(), flags_.match,
        static_cast<std::uint32_t>(std::min<std::uint64_t>(left_, kPageEventsMax))};
    auto reader =
        topics_->read(flags_.topic, options,
                      {.on_events = [this](const client::TopicBatch& batch) { on_batch(batch); },
                       .on_link = [this](const Status& status) { on_link(status); },
                       .on_refused = [this](const Status& why) { fail(why); }});
    if (!reader.ok()) return runtime_.fail(reader.status());
    reader_ = std::move(reader).value();
    watch_pipe();
    // The reader reports no trouble that early.
    if (runtime_.options().timeout < client::kReadPatience) {
      give_up_ = runtime_.loop().call_after(runtime_.options().timeout, [this] {
        fail({ErrorCode::kUnavailable, "the topic could not be read within --timeout"});
      });
    }
  }

 private:
  void on_batch(const client::TopicBatch& batch) {
    if (!std::exchange(begun_, true)) runtime_.loop().cancel(std::exchange(give_up_, 0));
    if (batch.gone > 0)
      print_message("note: " + std::to_string(batch.gone) +
                    " events are gone: retention has dropped them");
    std::string lines;
    for (auto event = batch.events.begin(); event != batch.events.end() && left_ > 0;
         ++event, --left_)
      lines += topic_event_line(*event, runtime_.options().format);
    const bool tells = flags_.follow && batch.caught_up && !std::exchange(caught_up_, true);
    const bool is_last = left_ == 0 || (batch.caught_up && !flags_.follow);
    reader_->pause();
    runtime_.async_out().write(std::move(lines),
                               [this, tells, is_last, next = batch.next](bool written) {
                                 if (!written) return runtime_.finish_unread();
                                 if (tells)
                                   print_message("note: caught up; the next event gets offset " +
                                                 std::to_string(next.value()));
                                 is_last ? runtime_.finish(0) : reader_->resume();
                               });
  }

  // After the first batch, --follow waits for the cluster indefinitely.
  void on_link(const Status& status) {
    runtime_.loop().cancel(std::exchange(give_up_, 0));
    if (flags_.follow && begun_)
      return print_message("note: " + (status.ok() ? "the topic can be read again"
                                                   : status.message() + "; still trying"));
    if (status.ok()) return;
    give_up_ = runtime_.loop().call_after(runtime_.options().timeout - client::kReadPatience,
                                          [this, status] { fail(status); });
  }

  void fail(const Status& why) { runtime_.fail(why, client_->metrics().connections_opened > 0); }

  // So `baton topic read -f | head -1` exits even if no more events arrive.
  void watch_pipe() {
    if (stdout_is_closed()) return runtime_.finish_unread();
    runtime_.loop().call_after(kLookAtPipeEvery, [this] { watch_pipe(); });
  }

  Runtime& runtime_;
  const TopicReadFlags& flags_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Topics> topics_;
  std::unique_ptr<client::TopicReader> reader_;
  std::uint64_t left_ = flags_.count == 0 ? UINT64_MAX : flags_.count;
  bool begun_ = false;
  bool caught_up_ = false;
  Loop::TimerId give_up_ = 0;
};

}  // namespace

std::string topic_event_line(const client::TopicEvent& event, OutputFormat format) {
  if (format != OutputFormat::kTable) return json_text(topic_event_json(event)) + "\n";
  static const bool for_people = stdout_is_terminal();
  const auto field = [](std::string_view bytes) { return visible(one_line(bytes)); };
  const std::string head = std::to_string(event.offset.value()) + "\t" + field(event.subject) +
                           "\t" + field(event.entity);
  if (event.deleted) return head + (for_people ? "\t(deleted)\n" : "\n");
  return head + "\t" + (for_people ? field(event.payload) : one_line(event.payload)) + "\n";
}

int print_topic(CommonOptions common, const TopicReadFlags& flags) {
  Runtime runtime(std::move(common));
  TopicPrinter printer(runtime, flags);
  return runtime.run([&] { printer.start(); });
}

}  // namespace baton::commands
