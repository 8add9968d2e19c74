#include <variant>

#include "center/storage/command_codec.h"
#include "center/storage/command_fields.h"

namespace baton::center {
namespace {

#define BATON_ENCODE(Kind, field, kind_case)           \
  void encode(const Kind& command, v1::Command* out) { \
    baton::to_wire(command, out->mutable_##field());   \
  }
BATON_FOR_EACH_COMMAND(BATON_ENCODE)
#undef BATON_ENCODE

}  // namespace

void encode_command(const Command& command, v1::Command* wire) {
  wire->Clear();
  std::visit([wire](const auto& kind) { encode(kind, wire); }, command);
}

}  // namespace baton::center
