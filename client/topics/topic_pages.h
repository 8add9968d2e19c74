// TopicPages: asks for one page of a topic after the other, for one reader. Use it only on the loop.
//
// Its cursor moves only when a page is delivered, so any manager can go on after a lost answer.
#pragma once

#include <memory>
#include <string>

#include "client/topics.h"
#include "client/topics/topic_engine.h"

namespace baton::client {

class TopicPages : public std::enable_shared_from_this<TopicPages> {
 public:
  TopicPages(std::shared_ptr<TopicEngine> engine, const std::string& topic,
             const ReadOptions& options, ReadHandlers handlers);

  // These run no handlers. It begins paused.
  void set_paused(bool paused);
  void stop() { stopped_ = true; }

 private:
  void ask();
  void on_answer(const TopicEngine::Answer& answer);
  void deliver(const TopicEngine::Answer& answer);

  const std::shared_ptr<TopicEngine> engine_;
  const ReadHandlers handlers_;
  v1::TopicRequest request_;
  bool delivered_ = false;
  bool caught_up_ = false;
  bool troubled_ = false;
  bool asking_ = false;
  bool paused_ = true;
  bool stopped_ = false;
};

}  // namespace baton::client
