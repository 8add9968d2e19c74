#include "common/raft/roster.h"

#include <algorithm>

#include "common/base/bytes.h"
#include "common/base/generations.h"
#include "common/storage/files/stored_files.h"

namespace baton {
namespace {

constexpr std::uint8_t kRosterFormat = 1;

}  // namespace

const Member* Roster::find(MemberId id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

const Member* Roster::find(std::string_view name) const {
  const auto found = std::ranges::find(members, name, &Member::name);
  return found == members.end() ? nullptr : &*found;
}

std::vector<MemberId> Roster::voters() const {
  std::vector<MemberId> ids;
  for (const Member& member : members) {
    if (member.voter) ids.push_back(member.id);
  }
  return ids;
}

bool Roster::votes(MemberId id) const {
  const Member* member = find(id);
  return member != nullptr && member->voter;
}

Generation Roster::generation() const {
  return Generation(static_cast<std::uint32_t>(version >> kIndexBits) + 1);
}

std::string encode_roster(const Roster& roster) {
  std::string bytes;
  ByteWriter out(bytes);
  out.u8(kRosterFormat);
  out.u64(roster.version);
  out.varint(roster.members.size());
  for (const Member& member : roster.members) {
    out.u64(member.id.value());
    out.sized(member.name);
    out.sized(member.address);
    out.uuid(member.store);
    out.u8(member.voter ? 1 : 0);
  }
  out.varint(roster.founders.size());
  for (const std::string& name : roster.founders) out.sized(name);
  return bytes;
}

Result<Roster> decode_roster(std::string_view bytes) {
  ByteReader in(bytes);
  BATON_RETURN_IF_ERROR(check_format_version("a roster", in.u8(), kRosterFormat));
  Roster roster{.version = in.u64()};
  for (std::uint64_t left = in.varint_max(Roster::kMembersMax); left > 0; --left) {
    Member member{MemberId(in.u64()), std::string(in.sized()), std::string(in.sized()),
                  StoreId(in.uuid()), in.u8() != 0};
    if (!member.id || roster.find(member.id) != nullptr) in.fail();
    roster.members.push_back(std::move(member));
  }
  for (std::uint64_t left = in.varint_max(Roster::kMembersMax); left > 0; --left)
    roster.founders.emplace_back(in.sized());
  if (!in.at_end()) return Status(ErrorCode::kDataLoss, "a roster is damaged");
  return roster;
}

}  // namespace baton
