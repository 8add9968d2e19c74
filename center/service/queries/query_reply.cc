#include "center/service/queries/query_reply.h"

#include <algorithm>

#include "center/storage/wire_values.h"

namespace baton::center {

void QueryReply::operator()(const v1::ChannelAnswer& answer) const {
  if (answer.ByteSizeLong() <= kChannelFrameBytesMax) return reply_(answer);
  v1::ChannelAnswer refusal;
  set_status(Status(ErrorCode::kTooLarge, "the answer does not fit: ask for less"), &refusal);
  reply_(refusal);
}

void QueryReply::refuse(const Status& status) const {
  v1::ChannelAnswer answer;
  set_client_status(status, answer);
  (*this)(answer);
}

v1::ChannelAnswer client_answer_at(Lsn index) {
  v1::ChannelAnswer answer;
  answer.set_index(index.value());
  answer.mutable_answer()->set_index(index.value());
  return answer;
}

void set_client_status(const Status& status, v1::ChannelAnswer& answer) {
  set_status(status, &answer);
  set_status(status, answer.mutable_answer());
}

std::size_t page_limit(std::uint32_t asked) {
  return asked == 0 ? kListRowsMax : std::min<std::size_t>(asked, kListRowsMax);
}

}  // namespace baton::center
