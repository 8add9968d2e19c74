// The script generators for each shell, and their shared helpers.
#pragma once

#include <functional>
#include <string>

#include "common/daemon/shell/command_shape.h"

namespace baton {

std::string bash_completion(const CommandShape& program);
std::string zsh_completion(const CommandShape& program);
std::string fish_completion(const CommandShape& program);

// Returns the program's name as an identifier, such as "baton_center".
std::string function_name(const CommandShape& program);

// Replaces FUNCTION and PROGRAM in `text` with the program's identifier and name.
std::string fill_names(std::string text, const CommandShape& program);

// Quotes `text` for bash and zsh.
std::string quoted(const std::string& text);

// Calls `visit` with the program, then with every command below it.
void for_each_command(const CommandShape& program,
                      const std::function<void(const CommandShape&)>& visit);

// Returns the branches of a bash or zsh `case` that sets `kind` to text, choice, file, directory or
// command. The patterns are "COMMAND FLAG", "COMMAND #N" for the Nth positional, and "COMMAND --
// #N" for a program after `--`. `choices` returns the code that sets the words of a choice.
std::string wanted_cases(const CommandShape& program,
                         const std::function<std::string(const ArgumentShape&)>& choices);

}  // namespace baton
