#include "gateway/amqp/cluster/logins.h"

#include "common/base/user_name.h"

namespace baton::amqp {
namespace {

constexpr Duration kLoginIdleMax = std::chrono::seconds(60);
constexpr std::size_t kAskingMax = 512;
// Each connection's Outbox has the limits that count.
constexpr client::ProducerOptions kUnlimitedProducer{.unresolved_items_max = SIZE_MAX / 8,
                                                     .unresolved_bytes_max = SIZE_MAX / 8};

}  // namespace

Login::Login(Loop& loop, Logger& logger, const OwnManager& manager, const Shown& shown,
             Random& random)
    : logger_(logger),
      transport_(manager.transport.showing(shown)),
      client_(client::open_embedded({loop, *transport_, logger_},
                                    {.managers = {manager.address.to_string()},
                                     .name = "amqp",
                                     .seed = random.next() | 1})
                  .value()),
      producers_(loop, *client_, kUnlimitedProducer),
      sessions_({loop, *transport_, logger_}, manager.address, random.next()) {}

void Login::show_queue(std::string queue, client::Admin::Callback<client::QueueDetail> done) {
  Closure ask = [this, queue = std::move(queue), done = std::move(done)] {
    admin().show_queue(queue, kAskTimeout, [this, done](Result<client::QueueDetail> told) {
      if (--asking_ >= kAskingMax) {
        to_ask_.front()();
        to_ask_.pop_front();
      }
      done(std::move(told));
    });
  };
  ++asking_ <= kAskingMax ? ask() : to_ask_.push_back(std::move(ask));
}

LoginPtr Logins::of(Shown shown) {
  shown.checked_by_door = true;
  if (!kept_.contains(shown) && kept_.size() >= kLoginsMax) return nullptr;
  Kept& kept = kept_[shown];
  if (!kept.login) {
    kept.login = std::make_unique<Login>(loop_, logger_, manager_, shown, random_);
    kept.users = LoginPtr(kept.login.get(), [](Login*) {});
  }
  kept.used_at = loop_.now();
  return kept.users;
}

std::unique_ptr<Login> Logins::open_own() {
  return std::make_unique<Login>(loop_, logger_, manager_,
                                 Shown{.certified = std::string(kAdminUser)}, random_);
}

void Logins::sweep() {
  const MonoTime now = loop_.now();
  for (auto& [shown, kept] : kept_) {
    if (kept.users.use_count() > 1) kept.used_at = now;
  }
  std::erase_if(kept_, [now](const auto& one) { return now - one.second.used_at > kLoginIdleMax; });
}

}  // namespace baton::amqp
