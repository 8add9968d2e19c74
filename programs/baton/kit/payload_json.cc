#include "programs/baton/kit/payload_json.h"

#include "common/base/text/base64.h"
#include "common/base/text/utf8.h"

namespace baton::commands {
void put_bytes(Json& object, const std::string& key, std::string_view bytes) {
  if (is_utf8(bytes)) {
    object[key] = bytes;
  } else {
    object[key + "_base64"] = encode_base64(bytes);
  }
}

Result<std::string> take_bytes(const Json& object, const std::string& key) {
  const std::string base64_key = key + "_base64";
  if (!object.is_object() || object.size() != 1 || !object.front().is_string()) {
    return Status(ErrorCode::kInvalidArgument,
                  "expected an object with one string, \"" + key + "\" or \"" + base64_key + "\"");
  }
  const auto& text = object.front().get_ref<const std::string&>();
  if (object.contains(key)) return text;
  if (object.contains(base64_key)) return decode_base64(text);
  return Status(ErrorCode::kInvalidArgument, "unknown key \"" + object.begin().key() +
                                                 "\": expected \"" + key + "\" or \"" + base64_key +
                                                 "\"");
}

}  // namespace baton::commands
