// PostRunner: sends each claimed task as a signed request, and ends the claim by the response.
//
// 2xx acks, 429 and 503 postpone, 410 makes the task dead, and all else nacks. So do 429 and 503 for a
// task that is a day old, unless the endpoint is at fault. A task whose request could not be sent is
// postponed. A request that has no response at the task's time limit ends as an expiry.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "agent/exec/claim_runner.h"
#include "agent/exec/output_limits.h"
#include "agent/exec/run_result.h"
#include "agent/exec/time_limit.h"
#include "client/admin.h"
#include "client/consumer.h"
#include "common/base/loop.h"
#include "programs/baton/push/header_file.h"
#include "programs/baton/push/intake.h"
#include "programs/baton/push/poster.h"
#include "programs/baton/push/retry_brake.h"
#include "programs/baton/push/webhook.h"

namespace baton::push {

class PostRunner final : public exec::ClaimRunner {
 public:
  struct Options {
    SigningKeys keys;
    HeaderFile header_file;
    std::string result_type;  // If empty, a result has the content type of its response.
  };
  // Called with the cluster's answer to the end of a claim, and the outcome if that answer is ok.
  using Ended = std::function<void(const client::Claim&, const client::OperationResult& answer,
                                   const std::string& outcome, const exec::RunResult&)>;
  // Destroy the runner only when `loop` has stopped.
  PostRunner(Loop& loop, client::Admin& admin, Intake& intake, std::unique_ptr<Poster> poster,
             Options options, Ended ended);

  void run(client::Claim claim) override;
  void lose(const client::Claim& claim) override;
  void end_all() override;
  [[nodiscard]] std::size_t running() const override { return posts_.size(); }
  [[nodiscard]] bool idle() const override { return unreported_ == 0; }

 private:
  struct Post {
    client::Claim claim;
    std::unique_ptr<Poster::Request> request;
    std::unique_ptr<exec::TimeLimit> time_limit;
    Throttle::Request throttled;
    std::shared_ptr<const HeaderFile::Headers> added;
  };

  Post take_post(Token token);
  void abandon(const Post& post);
  void time_out(const Post& post);
  void note_end(const Post& post, Outcome outcome, Millis retry_after);
  void on_response(const Post& post, Response response);
  void ack(const client::Claim& claim, const Response& response, std::size_t bytes_max);
  void put_off(const client::Claim& claim, const std::string& reason, Millis retry_after,
               bool may_fail);
  void give_back(const client::Claim& claim, Millis delay, client::OperationCallback done);
  void nack(const client::Claim& claim, const std::string& reason, client::NackOptions options);
  client::OperationCallback reporting(const client::Claim& claim, const char* outcome,
                                      exec::RunResult result = {});

  Loop& loop_;
  client::Admin& admin_;
  Intake& intake_;
  const std::unique_ptr<Poster> poster_;
  Options options_;
  const Ended ended_;
  exec::OutputLimits limits_;
  std::map<Token, Post> posts_;  // The requests that wait for a response.
  std::size_t unreported_ = 0;   // Claims for which `ended_` has yet to be called.
  bool ending_ = false;
  RetryBrake brake_;
  bool has_told_of_brake_ = false;  // since the last success
  bool can_postpone_ = true;        // False once a cluster below feature level 7 has refused that.
};

}  // namespace baton::push
