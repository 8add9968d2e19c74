// NewTask: the arguments of Producer::produce() on their way to the loop. It is built on the
// caller's thread.
#pragma once

#include <string>

#include "client/producer.h"
#include "common/compat/needs.h"

namespace baton::client {

struct NewTask {
  NewTask(std::string&& to, std::string&& bytes, const TaskOptions& asked,
          ProduceCallback&& callback);

  std::string queue_name;  // not checked yet
  std::string payload;
  ProduceCallback done;
  std::string options;  // a serialized v1::TaskOptions; empty for the defaults
  bool waits = false;   // the answer waits for the ledger, so resends are always moved
  const Need* need = &needs::kNothing;
  Status last_error;  // at first: what is wrong with the options or the payload
};

}  // namespace baton::client
