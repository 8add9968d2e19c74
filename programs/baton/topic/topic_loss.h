// What commands give up of topics. Each function is the `foresee` of a Loss.
#pragma once

#include <string>

#include "programs/baton/kit/give_up.h"
#include "programs/baton/topic/topic_kit.h"

namespace baton::commands {

void foresee_topic_removal(const std::string& topic, bool if_exists, Query& query,
                           const TellLoss& tell);
void foresee_unsubscribe(const std::string& topic, const std::string& queue, bool if_exists,
                         Query& query, const TellLoss& tell);
// A limit of 0 in `wanted` drops nothing.
void foresee_limits(const std::string& topic, const client::TopicSettings& wanted, Query& query,
                    const TellLoss& tell);
// Tells what the present limits of all topics drop as soon as retention runs again.
void foresee_retention(Query& query, const TellLoss& tell);
void foresee_seek(const client::SeekRequest& request, Query& query, const TellLoss& tell);

}  // namespace baton::commands
