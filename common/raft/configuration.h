// Configuration: the members of a Raft group, which are voters or learners. Users see a learner as a
// `standby`. A change is an entry of the group's log, and counts from the moment that it is in a
// member's log, committed or not (Raft thesis, section 4.1).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"

namespace baton {

// The version of the configuration that added the member, so no id is used twice.
using MemberId = StrongId<struct MemberIdTag>;
inline constexpr MemberId kFounder{1};

// The end of a log. The greater one is the better log in an election.
struct LogPosition {
  Term term;
  Lsn index;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct Member {
  MemberId id;
  std::string name;
  std::string address{};  // a hint, not a part of its identity
  StoreId store{};        // its data directory; unset until one has been found for it
  bool voter = false;
  friend bool operator==(const Member&, const Member&) = default;
};

struct Configuration {
  static constexpr std::size_t kMembersMax = 16;

  std::uint64_t version = 0;  // the public index of its entry (generations.h)
  std::vector<Member> members{};
  std::vector<std::string> founders{};  // the names that must join before the group serves

  // Both return null if there is no such member.
  [[nodiscard]] const Member* find(MemberId id) const;
  [[nodiscard]] const Member* find(std::string_view name) const;
  [[nodiscard]] std::vector<MemberId> voters() const;
  [[nodiscard]] bool votes(MemberId id) const;
  [[nodiscard]] bool is_sole_voter(MemberId id) const;
  [[nodiscard]] Generation generation() const;
  // Returns true if the id was given out, and is no member's any more.
  [[nodiscard]] bool has_removed(MemberId id) const {
    return !members.empty() && id.value() <= version && find(id) == nullptr;
  }
  friend bool operator==(const Configuration&, const Configuration&) = default;
};

//   format u8 | version u64 | members varint | members | founders varint | founders: sized each
//   member: id u64 | name sized | address sized | store, 16 bytes | voter u8
std::string encode_configuration(const Configuration& configuration);
// Fails with data_loss or unsupported_version.
Result<Configuration> decode_configuration(std::string_view bytes);

}  // namespace baton
