#include "programs/baton/produce/task_flags.h"

#include <string>

namespace baton::commands {

void add_task_flags(CLI::App& command, TaskOptions& options) {
  for (const TaskOptionSpec& spec : task_option_specs()) {
    if (spec.value.empty()) {
      command.add_flag_callback(
          spec.flag(), [&options, set = spec.set] { (void)set(options, "true"); },
          std::string(spec.help));
      continue;
    }
    CLI::Option* option = command.add_option_function<std::string>(
        spec.flag(),
        [&options, set = spec.set, name = spec.flag()](const std::string& text) {
          const Status status = set(options, text);
          if (!status.ok()) throw CLI::ValidationError(name, status.message());
        },
        std::string(spec.help));
    option->type_name(std::string(spec.value));
    if (spec.takes_list())
      option->multi_option_policy(CLI::MultiOptionPolicy::Join)->delimiter(',');
  }
  command.get_option("--delay")->excludes(command.get_option("--at"));
}

}  // namespace baton::commands
