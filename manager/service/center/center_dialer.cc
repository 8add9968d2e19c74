#include "manager/service/center/center_dialer.h"

#include <algorithm>
#include <utility>

#include "common/net/health.h"

namespace baton::manager {
namespace {

// Well below the grace period that leases get after a center starts, so that waiting consumers can
// renew their claims in time.
constexpr Duration kRedialMax = std::chrono::seconds(2);
// With several centers, any of them may lead a moment after it was away or followed. One that
// has judged the manager and refused it is asked less often, since both log that.
constexpr Duration kEagerRedialMax = std::chrono::milliseconds(250);
constexpr Duration kEagerHelloTimeout = std::chrono::seconds(2);
// Centers that were left out of a restore may name others than the leader does.
constexpr std::size_t kNamedMax = 4 * kCentersMax;

}  // namespace

void CenterDialer::stop(const Status& reason) {
  stopped_ = true;
  for (const auto& [key, line] : lines_) line.channel->stop(reason);
}

void CenterDialer::set_named(const std::vector<std::string>& addresses) {
  named_.clear();
  for (const std::string& address : addresses) {
    const bool is_new = std::ranges::find(named_, address) == named_.end();
    if (is_new && named_.size() < kNamedMax && parse_center_address(address).ok())
      named_.push_back(address);
  }
}

void CenterDialer::set_named_by_leader(std::vector<std::string> addresses) {
  if (addresses.empty() && std::ranges::find(given_, current_->address()) == given_.end())
    addresses.push_back(current_->address().to_string());
  set_named(addresses);
}

void CenterDialer::dial_all() {
  if (stopped_ || is_open()) return;
  std::map<std::string, Address> all;
  for (const Address& address : given_) all.emplace(address.to_string(), address);
  for (const std::string& address : named_) all.emplace(address, parse_address(address).value());
  for (const auto& [key, address] : all) {
    const Line& line = lines_[key];
    const bool eager = all.size() > 1 && !line.refuses;
    if (!line.channel || line.eager != eager) dial(address, eager);
  }
  std::erase_if(lines_, [&](const auto& line) { return !all.contains(line.first); });
  current_ = lines_.begin()->second.channel.get();
}

void CenterDialer::dial(const Address& address, bool eager) {
  ChannelOptions options;
  options.addresses = {address};
  options.role = v1::ROLE_MANAGER;
  options.other_role = v1::ROLE_CENTER;
  options.what = "center";
  options.retry_max = eager ? kEagerRedialMax : kRedialMax;
  if (eager) options.hello_timeout = kEagerHelloTimeout;
  const std::string key = address.to_string();
  ChannelEvents events = events_.channel;
  events.on_open = [this, key](const v1::HelloOk& hello) { return on_open(key, hello); };
  events.on_refused = [this, key](const v1::Error& error) { on_refused(key, error); };
  events.on_failed = [this, key](const Status& reason) { on_failed(key, reason); };
  events.on_closed = [this](const Status& reason) {
    events_.channel.on_closed(reason);
    context_.post([this] { dial_all(); });
  };
  Line& line = lines_[key];
  line.channel = Channel::create(context_.loop, transport_, context_.logger, random_.next(),
                                 std::move(options), std::move(events));
  line.eager = eager;
  line.channel->start();
}

Status CenterDialer::on_open(const std::string& key, const v1::HelloOk& hello) {
  current_ = lines_.at(key).channel.get();
  BATON_RETURN_IF_ERROR(events_.channel.on_open(hello));
  lines_.at(key).refuses = false;
  lines_.at(key).center_page.clear();
  std::erase_if(lines_, [&key](const auto& line) { return line.first != key; });
  return {};
}

// One that votes alone may be a copy from before the others came. It is if it is no member any more,
// or lacks members that could have elected another.
bool CenterDialer::is_outgrown(const std::string& key, const v1::Error& error) const {
  if (error.voters() != 1 || named_.empty()) return false;
  return std::ranges::find(named_, key) == named_.end() ||
         (named_.size() >= 3 && std::cmp_less(error.center_size(), named_.size()));
}

void CenterDialer::on_refused(const std::string& key, const v1::Error& error) {
  is_refused_for_good_ = error.voters() > 0 && !is_outgrown(key, error);
  if (error.code() != v1::NOT_LEADER || is_open()) return;
  lines_.at(key).center_page = error.center_page();
  std::vector<std::string> all = named_;
  all.insert(all.end(), error.center().begin(), error.center().end());
  const std::size_t known = named_.size();
  set_named(all);
  if (named_.size() > known) context_.post([this] { dial_all(); });
}

void CenterDialer::on_failed(const std::string& key, const Status& reason) {
  if (is_open()) return;
  Line& line = lines_.at(key);
  current_ = line.channel.get();
  if (reason.code() != ErrorCode::kNotLeader) line.center_page.clear();
  line.refuses = reason.code() == ErrorCode::kConflict || reason.code() == ErrorCode::kDataLoss;
  if (dials_several() && line.eager == line.refuses) context_.post([this] { dial_all(); });
  events_.channel.on_failed(reason);
  if (is_refused_for_good_ ||
      std::ranges::all_of(lines_, [](const auto& other) { return other.second.refuses; }))
    events_.on_refused_by_all(reason);
}

v1::CenterPage CenterDialer::leaderless_centers() const {
  std::map<std::string, v1::CenterMember> rows;
  for (const auto& [key, line] : lines_) {
    v1::CenterPage told;
    if (!told.ParseFromString(line.center_page)) continue;
    for (const v1::CenterMember& row : told.center()) {
      // What a center says about itself overrides a follower's report that it leads.
      const bool is_sender = row.state() != v1::CENTER_DOWN && row.role() != v1::CENTER_LEADER;
      if (is_sender || rows[row.name()].state() == v1::CENTER_DOWN) rows[row.name()] = row;
    }
  }
  v1::CenterPage page;
  for (const auto& [name, row] : rows) *page.add_center() = row;
  keep_unreached_that_run(page);
  return page;
}

}  // namespace baton::manager
