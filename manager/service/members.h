// Members: the center's latest list of managers and their shards.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/net/transport.h"

namespace baton::manager {

// Returns the number of a shard's voters that the ledger knows of.
inline std::size_t voters_of(const v1::ShardPlace& place) {
  return static_cast<std::size_t>(std::ranges::count(place.copy(), true, &v1::PlacedCopy::voter));
}

// Returns the ledger's record of a copy. If there is none, the result has the id 0 and no flag set.
inline const v1::PlacedCopy& copy_in(const v1::ShardPlace& place, std::uint64_t id) {
  const auto copy = std::ranges::find(place.copy(), id, &v1::PlacedCopy::id);
  return copy == place.copy().end() ? v1::PlacedCopy::default_instance() : *copy;
}

class Members {
 public:
  // The address at which others reach this manager. It is unset at first if the manager listens on
  // all addresses.
  void set_self(Address self) { self_ = std::move(self); }
  [[nodiscard]] const std::optional<Address>& self() const { return self_; }

  // Replaces the list. `own_name` identifies this manager in the answer.
  void update(const v1::MembersAnswer& answer, const std::string& own_name, MonoTime now) {
    known_ = current_ = true;
    has_single_copies_ = answer.replicas() == 1;
    draining_.clear();
    if (answer.calendar_ms() != 0) take_calendar(answer, now);
    if (answer.has_room()) room_ = answer.room();
    addresses_.clear();
    places_.clear();
    for (const v1::ShardPlace& place : answer.place()) places_[ShardId(place.shard())] = place;
    peers_.clear();
    absent_.clear();
    shards_.clear();
    for (const v1::Member& member : answer.member()) {
      if (member.draining()) draining_.insert(member.name());
      if (member.name() == own_name) is_draining_ = member.draining();
      const auto address = parse_address(member.address());
      if (!address.ok()) continue;
      addresses_[member.name()] = address.value();
      for (const std::uint32_t shard : member.shard()) {
        shards_[ShardId(shard)] = Place{member.name(), address.value(), member.online()};
      }
      if (member.name() == own_name) continue;
      (member.online() ? peers_ : absent_)
          .push_back({member.name(), address.value(), member.online()});
      if (member.online()) others_[member.name()] = now;
    }
    // An address may have gone to another manager.
    std::erase_if(absent_, [this](const Peer& peer) {
      return peer.address == self_ || std::ranges::count(peers_, peer.address, &Peer::address) > 0;
    });
  }

  struct Place {
    std::string name;
    Address address;
    bool online = false;
  };
  // Returns null if the center has not listed the shard.
  [[nodiscard]] const Place* find(ShardId shard) const {
    const auto found = shards_.find(shard);
    return found == shards_.end() ? nullptr : &found->second;
  }
  // Returns all shards that the center has listed, in order.
  [[nodiscard]] std::vector<ShardId> shards() const {
    std::set<ShardId> shards;
    for (const auto& [shard, place] : shards_) shards.insert(shard);
    for (const auto& [shard, place] : places_) shards.insert(shard);
    return {shards.begin(), shards.end()};
  }
  // Returns the shards that the center expects this manager to serve.
  [[nodiscard]] std::set<ShardId> served_by(const std::string& name) const {
    std::set<ShardId> shards;
    for (const auto& [shard, place] : shards_) {
      if (place.name == name) shards.insert(shard);
    }
    return shards;
  }
  // The shards that have copies, or had. place_of() returns an empty one for any other.
  [[nodiscard]] const std::map<ShardId, v1::ShardPlace>& places() const { return places_; }
  [[nodiscard]] const v1::ShardPlace& place_of(ShardId shard) const {
    const auto found = places_.find(shard);
    return found == places_.end() ? v1::ShardPlace::default_instance() : found->second;
  }
  // Also knows those that are down.
  [[nodiscard]] std::optional<Address> address_of(const std::string& name) const {
    const auto found = addresses_.find(name);
    return found == addresses_.end() ? std::nullopt : std::optional(found->second);
  }
  // Returns true if an operator has this manager emptied, or that one.
  [[nodiscard]] bool is_draining() const { return is_draining_; }
  [[nodiscard]] bool is_draining(const std::string& name) const { return draining_.contains(name); }
  // Returns true if each shard is to have one copy. Always false below level 7, where none of those moves.
  [[nodiscard]] bool has_single_copies() const { return has_single_copies_; }
  // Returns true if the list has come on the current channel, which brings every later change.
  [[nodiscard]] bool is_current() const { return current_; }
  void channel_closed() { current_ = false; }

  // The cluster's time, if the center has ever told it. See MembersAnswer for the two kinds.
  [[nodiscard]] std::optional<WallTime> calendar(MonoTime now) const {
    if (told_.ms == 0) return std::nullopt;
    return WallTime{told_.ms + std::chrono::duration_cast<Millis>(now - told_.at).count()};
  }
  // This one does not run on, so it is never ahead.
  [[nodiscard]] std::optional<WallTime> calendar_low() const {
    return told_.low_ms == 0 ? std::nullopt : std::optional(WallTime{told_.low_ms});
  }

  // What the center has last told the managers to refuse.
  [[nodiscard]] const v1::ClusterRoom& room() const { return room_; }
  void set_room(const v1::ClusterRoom& room) { room_ = room; }

  using Peer = Place;
  // The other managers that are up, and those that are down.
  [[nodiscard]] const std::vector<Peer>& peers() const { return peers_; }
  [[nodiscard]] const std::vector<Peer>& absent() const { return absent_; }
  // Returns true once the center has sent a list.
  [[nodiscard]] bool known() const { return known_; }
  // Returns when each other manager was last seen online, by name.
  [[nodiscard]] const std::map<std::string, MonoTime>& others() const { return others_; }
  // Returns HOST:PORT of this manager, and then of the others that are up and not draining.
  [[nodiscard]] std::vector<std::string> addresses() const {
    std::vector<std::string> addresses;
    if (self_) addresses.push_back(self_->to_string());
    for (const Peer& peer : peers_) {
      if (!is_draining(peer.name)) addresses.push_back(peer.address.to_string());
    }
    return addresses;
  }

 private:
  struct Calendar {
    MonoTime at{};
    std::int64_t ms = 0;
    std::int64_t low_ms = 0;
  };

  // A time that was delayed on its way is behind, and events that got it would be dropped early.
  void take_calendar(const v1::MembersAnswer& answer, MonoTime now) {
    constexpr Millis kJitter{250};
    constexpr Millis kBelievedAfter{1000};
    told_.low_ms = answer.calendar_low_ms();
    if (answer.calendar_ms() + kJitter.count() < calendar(now).value_or(WallTime()).ms) {
      behind_since_ = behind_since_.value_or(now);
      if (now - *behind_since_ < kBelievedAfter) return;
    }
    behind_since_.reset();
    told_.at = now;
    told_.ms = answer.calendar_ms();
  }

  v1::ClusterRoom room_;
  Calendar told_;
  std::optional<MonoTime> behind_since_;
  std::optional<Address> self_;
  bool known_ = false;
  bool current_ = false;
  bool has_single_copies_ = false;
  bool is_draining_ = false;
  std::set<std::string> draining_;
  std::map<std::string, Address> addresses_;
  std::map<ShardId, v1::ShardPlace> places_;
  std::vector<Peer> peers_;
  std::vector<Peer> absent_;
  std::map<std::string, MonoTime> others_;
  std::map<ShardId, Place> shards_;
};

}  // namespace baton::manager
