#include "common/raft/configuration.h"

#include <algorithm>

#include "common/base/bytes.h"
#include "common/base/generations.h"
#include "common/storage/files/stored_files.h"

namespace baton {
namespace {

constexpr std::uint8_t kConfigurationFormat = 1;

}  // namespace

const Member* Configuration::find(MemberId id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

const Member* Configuration::find(std::string_view name) const {
  const auto found = std::ranges::find(members, name, &Member::name);
  return found == members.end() ? nullptr : &*found;
}

std::vector<MemberId> Configuration::voters() const {
  std::vector<MemberId> ids;
  for (const Member& member : members) {
    if (member.voter) ids.push_back(member.id);
  }
  return ids;
}

bool Configuration::votes(MemberId id) const {
  const Member* member = find(id);
  return member != nullptr && member->voter;
}

bool Configuration::is_sole_voter(MemberId id) const {
  return std::ranges::count(members, true, &Member::voter) == 1 && votes(id);
}

Generation Configuration::generation() const {
  return Generation(static_cast<std::uint32_t>(version >> kIndexBits) + 1);
}

std::string encode_configuration(const Configuration& configuration) {
  std::string bytes;
  ByteWriter out(bytes);
  out.u8(kConfigurationFormat);
  out.u64(configuration.version);
  out.varint(configuration.members.size());
  for (const Member& member : configuration.members) {
    out.u64(member.id.value());
    out.sized(member.name);
    out.sized(member.address);
    out.uuid(member.store);
    out.u8(member.voter ? 1 : 0);
  }
  out.varint(configuration.founders.size());
  for (const std::string& name : configuration.founders) out.sized(name);
  return bytes;
}

Result<Configuration> decode_configuration(std::string_view bytes) {
  ByteReader in(bytes);
  BATON_RETURN_IF_ERROR(check_format_version("a roster", in.u8(), kConfigurationFormat));
  Configuration configuration{.version = in.u64()};
  for (std::uint64_t left = in.varint_max(Configuration::kMembersMax); left > 0; --left) {
    Member member{MemberId(in.u64()), std::string(in.sized()), std::string(in.sized()),
                  StoreId(in.uuid()), in.u8() != 0};
    if (!member.id || configuration.find(member.id) != nullptr) in.fail();
    configuration.members.push_back(std::move(member));
  }
  for (std::uint64_t left = in.varint_max(Configuration::kMembersMax); left > 0; --left)
    configuration.founders.emplace_back(in.sized());
  if (!in.at_end()) return Status(ErrorCode::kDataLoss, "a roster is damaged");
  return configuration;
}

}  // namespace baton
