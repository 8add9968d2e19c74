#include "programs/baton/produce/task_flags.h"

#include <string>

namespace baton::commands {

void add_task_flags(CLI::App& command, TaskOptions& options) {
  for (const TaskOption& option : kTaskOptions) {
    if (option.key.empty()) continue;
    const std::string name = flag_of(option);
    std::string help(option.help);
    if (option.default_value != 0)
      help += " (default " + scalar_text(option.type, option.default_value) + ")";
    const auto set = [&options, &option, name](const std::string& text) {
      const Status status = set_task_option(options, option, text);
      if (!status.ok()) throw CLI::ValidationError(name, status.message());
    };
    const std::string value_name = value_name_of(option);
    if (value_name.empty()) {
      command.add_flag_callback(name, [set] { set("true"); }, help);
      continue;
    }
    CLI::Option* flag = command.add_option_function<std::string>(name, set, help);
    flag->type_name(value_name);
    if (takes_list(option)) flag->multi_option_policy(CLI::MultiOptionPolicy::Join)->delimiter(',');
  }
  command.get_option("--delay")->excludes(command.get_option("--at"));
}

}  // namespace baton::commands
