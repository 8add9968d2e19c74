// CenterDialer: finds the center that leads, by dialling all of them at once.
//
// The first that accepts is kept, and the others are dialled again when it is lost. The addresses are
// those of --center, and those that centers have named.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/net/channel.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class CenterDialer {
 public:
  struct Events {
    ChannelEvents channel;  // Of whichever center it is. on_refused is not used.
    // The last attempt at every center has failed with conflict or data_loss, or a leader has
    // refused for the whole cluster. on_failed came first.
    std::function<void(const Status&)> on_refused_by_all;
  };

  // REQUIRES: `given` is not empty. The referenced objects must outlive this one.
  CenterDialer(ServiceContext& context, Transport& transport, std::vector<Address> given,
               std::uint64_t seed, Events events)
      : context_(context),
        transport_(transport),
        given_(std::move(given)),
        random_(seed),
        events_(std::move(events)) {}

  void start() { dial_all(); }
  void stop(const Status& reason);
  // Replaces the addresses that centers have named. It takes effect when the channel is next lost.
  void set_named(const std::vector<std::string>& addresses);
  // The same for what the leader names. A sole center names none, and is kept if it was not given.
  void set_named_by_leader(std::vector<std::string> addresses);
  [[nodiscard]] bool dials_several() const { return lines_.size() > 1; }
  [[nodiscard]] const std::vector<std::string>& named() const { return named_; }
  // Returns what the centers without a leader said of themselves when they were last dialled.
  [[nodiscard]] v1::CenterPage leaderless_centers() const;

  // The open channel, or else the one that failed last. REQUIRES: start() was called.
  [[nodiscard]] Channel& channel() const { return *current_; }
  [[nodiscard]] bool is_open() const { return current_ != nullptr && current_->is_open(); }

 private:
  struct Line {
    std::unique_ptr<Channel> channel;
    bool eager = false;
    bool refuses = false;
    std::string center_page;  // From the refusal that ended the last attempt, if one did.
  };

  void dial_all();
  void dial(const Address& address, bool eager);
  Status on_open(const std::string& key, const v1::HelloOk& hello);
  [[nodiscard]] bool is_outgrown(const std::string& key, const v1::Error& error) const;
  void on_refused(const std::string& key, const v1::Error& error);
  void on_failed(const std::string& key, const Status& reason);

  ServiceContext& context_;
  Transport& transport_;
  const std::vector<Address> given_;
  Random random_;
  const Events events_;
  std::vector<std::string> named_;
  std::map<std::string, Line> lines_;  // by address
  Channel* current_ = nullptr;
  bool stopped_ = false;
  bool is_refused_for_good_ = false;
};

}  // namespace baton::manager
