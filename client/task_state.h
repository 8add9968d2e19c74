// The path under which the released library offers TaskState.
#pragma once

#include "common/base/task_state.h"
