// Parses and prints the tasks, tokens and times of a conversation.
#pragma once

#include <string>
#include <vector>

#include "center/core/ledger.h"

namespace baton::center::scenario {

std::string text(TaskId id);
std::string text(Token token);
std::string text(const Status& status);

// The parsers throw std::invalid_argument on bad input.
TaskId task_of(const std::string& word);
Token token_of(const std::string& word);
// Parses durations such as "31s", "100ms", "10m" and "1h".
Millis duration_of(const std::string& word);
FailurePolicy policy_of(const std::string& word);

std::vector<std::string> split(const std::string& list);
// Packs a name of up to eight letters into an id.
Uuid uuid_of(const std::string& name);

}  // namespace baton::center::scenario
