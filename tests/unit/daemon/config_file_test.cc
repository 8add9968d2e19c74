#include "common/daemon/config_file.h"

#include <sstream>

#include "common/daemon/arguments.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace std::string_literals;

namespace {

// Parses `file` and returns "name=value;name=value;" or the error message.
std::string read(const std::string& file) {
  CLI::App app("", "daemon");
  std::string text;
  bool flag = false;
  for (const char* name : {"--data", "--center", "--log-level"}) app.add_option(name, text);
  app.add_flag("--insecure", flag);
  std::istringstream input(file);
  try {
    std::string entries;
    for (const CLI::ConfigItem& item : ConfigFile(app).from_config(input)) {
      REQUIRE(item.inputs.size() == 1);
      REQUIRE(item.inputs[0].starts_with(as_written("")));
      entries += item.name + "=" + item.inputs[0].substr(as_written("").size()) + ";";
    }
    return entries;
  } catch (const CLI::ConfigError& error) {
    return error.what();
  }
}

}  // namespace

TEST_CASE("a value is what stands in its quotes, or what is bare up to a comment") {
  CHECK(read("data = \"/var/lib/a#b, c\"  # where\n") == "data=/var/lib/a#b, c;");
  CHECK(read("data = '/var/\"lib\"'\n") == "data=/var/\"lib\";");
  CHECK(read("data = \"a \\\"b\\\" c\\d\"\n") == "data=a \"b\" c\\d;");
  CHECK(read("data = /var/lib/my data # where\n") == "data=/var/lib/my data;");
  CHECK(read("data=x") == "data=x;");
  CHECK(read("data\xc2\xa0=\xc2\xa0 \"/x\"\xc2\xa0\n") == "data=/x;");
  CHECK(read("data = \"\"\n") == "data=;");
}

TEST_CASE("a list may span lines and is joined with commas") {
  CHECK(read("center = [\"a:1\", 'b:2']\n") == "center=a:1,b:2;");
  CHECK(read("center = [ # both\n  \"a:1\",\n  \"b:2\", # the other\n]\ndata = x\n") ==
        "center=a:1,b:2;data=x;");
  CHECK(read("center = a:1,b:2\n") == "center=a:1,b:2;");
  CHECK(read("center = [::1]:7101\ndata = x\n") == "center=[::1]:7101;data=x;");
}

TEST_CASE("comments, blank lines and the default section say nothing, a name alone sets a flag") {
  CHECK(read("# one\n; two\n\n   \n[default]\ninsecure\n\"data\" = x\n--log-level = info\n") ==
        "insecure=true;data=x;log-level=info;");
}

TEST_CASE("a file may come from any editor") {
  const std::string plain = "data = x\nlog-level = info\n";
  const std::string entries = "data=x;log-level=info;";
  CHECK(read("\xef\xbb\xbf" + plain) == entries);
  CHECK(read("data = x\r\nlog-level = info\r\n") == entries);
  CHECK(read("data = x\rlog-level = info\r") == entries);
  std::string wide = "\xff\xfe"s;
  for (const char c : plain) wide += c + "\0"s;
  CHECK(read(wide) == entries);
}

TEST_CASE("a config error names its line") {
  CHECK(read("data = x\n\nlog_level = info\n") ==
        "configuration:3: unknown name 'log_level'; did you mean 'log-level'?");
  CHECK(read("colour = red\n") == "configuration:1: unknown name 'colour'; --help lists all names");
  CHECK(read("help = true\n").starts_with("configuration:1: unknown name 'help'"));
  CHECK(read("data = \"x\n") == "configuration:1: the closing \" is missing");
  CHECK(read("data = x\ncenter = [a:1,\nb:2\n") == "configuration:2: the closing ] is missing");
  CHECK(read("data = \"x\" y\n").starts_with("configuration:1: 'y' follows the value"));
  CHECK(read("[server]\ndata = x\n")
            .starts_with("configuration:1: [server]: sections are not supported"));
  CHECK(read("data = x\ndata = y\n") == "configuration:2: 'data' is already set");
  CHECK(read(std::string((1 << 20) + 1, '#')).starts_with("configuration:1: longer than 1 MiB"));
}
