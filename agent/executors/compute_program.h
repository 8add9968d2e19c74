// The program of COMPUTE tasks. It uses only what every task's program has: stdin, stdout, the
// files for progress and checkpoint, and SIGUSR1. It saves after each value and when asked.
#pragma once

namespace baton::agent {

// When `baton` is started under this name, it runs compute_main().
inline constexpr char kComputeProgram[] = "task-compute";

// Its one argument is the duration of a calculation that names none, in milliseconds.
int compute_main(const char* argument);

}  // namespace baton::agent
