// Implements Topics: it builds each request, and passes it to a TopicEngine on the loop.
#pragma once

#include <memory>

#include "client/environment.h"
#include "client/threads.h"
#include "client/topics.h"

namespace baton::client {

std::unique_ptr<Topics> make_topics(std::shared_ptr<Home> home, Environment& environment,
                                    const TopicsOptions& options);

}  // namespace baton::client
