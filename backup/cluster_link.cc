#include "backup/cluster_link.h"

#include <utility>

#include "common/compat/needs.h"

namespace baton::backup {
namespace {

ChannelOptions channel_options(const FetchOptions& options) {
  ChannelOptions channel;
  channel.needs_no_shard = true;
  channel.addresses = options.managers;
  channel.secret = options.secret;
  channel.what = "manager";
  channel.next_address_after = kShortPatience;
  channel.retry_max = kShortPatience;
  channel.dead_after = std::chrono::seconds(3);
  return channel;
}

}  // namespace

ClusterLink::ClusterLink(const NodeContext& context, const FetchOptions& options)
    : loop_(context.loop),
      random_(context.seed),
      channel_(loop_, context.transport, context.logger, random_.next(), channel_options(options),
               channel_events()) {}

ChannelEvents ClusterLink::channel_events() {
  ChannelEvents events;
  // A cluster with one such manager cannot have the feature level, so there is no use in trying another.
  events.on_open = [this](const v1::HelloOk& hello) {
    if (!PeerFeatures(hello).meet(needs::kBackup))
      refusal_ = {ErrorCode::kUnsupportedVersion, "the manager is too old for backups: upgrade it"};
    return refusal_;
  };
  events.on_locked_out = [this](const Status& why) { refusal_ = why; };
  return events;
}

void ClusterLink::ask(const std::string& manager, v1::BackupRequest request, Duration patience,
                      Done done, Duration timeout) {
  request.set_backup(backup_);
  request.set_manager(manager);
  send(
      std::make_shared<Question>(Question{std::move(request), patience, timeout, std::move(done)}));
}

void ClusterLink::send(const std::shared_ptr<Question>& question) {
  if (!refusal_.ok()) return finish(*question, refusal_);
  if (!channel_.is_open()) {
    const Status& why = channel_.channel().last_error();
    return on_error(question,
                    {ErrorCode::kUnavailable,
                     "no manager answers" + (why.ok() ? "" : " (" + why.to_string() + ")"),
                     why.cause() == ErrorCause::kOther ? ErrorCause::kNoManager : why.cause()});
  }
  const auto on_frame = [this, question, watch = JobGate::Watch(*gate_)](const Status& status,
                                                                         const Frame& frame) {
    if (!watch.open()) return;
    Answer answer{{}, std::string(frame.payload)};
    const Status parsed = status.ok() ? parse_metadata(frame.metadata, answer.head) : status;
    parsed.ok() ? finish(*question, std::move(answer)) : on_error(question, parsed);
  };
  channel_.ask(v1::BACKUP_REQUEST, v1::BACKUP_ANSWER, question->request, {}, question->timeout,
               on_frame);
}

void ClusterLink::on_error(const std::shared_ptr<Question>& question, const Status& error) {
  const MonoTime since = question->failing_since.value_or(loop_.now());
  question->failing_since = since;
  if (is_retriable(error.code()) && loop_.now() - since < question->patience) {
    loop_.call_after(kRetryPause, gate_->on_loop([this, question] { send(question); }));
    return;
  }
  const std::string& manager = question->request.manager();
  finish(*question, manager.empty() ? error : error.with_prefix("manager " + manager + ": "));
}

void ClusterLink::finish(const Question& question, Result<Answer> answer) {
  loop_.post(gate_->on_loop(
      [done = question.done, answer = std::move(answer)]() mutable { done(answer); }));
}

}  // namespace baton::backup
