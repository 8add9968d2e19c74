// Adds the text to the events that announce a task's output. The feed has only its position.
#pragma once

#include <memory>

#include "client/client.h"
#include "client/events.h"

namespace baton::client {

// Like Client::read_events(), and fills Event::log if `options.output` is set. A batch with much
// text is delivered in parts. Use it only on the client's loop; the client must outlive the reader.
Result<std::unique_ptr<EventReader>> read_events_with_text(Client& client,
                                                           const EventOptions& options,
                                                           EventHandlers handlers);

}  // namespace baton::client
