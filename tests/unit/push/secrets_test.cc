// What a reason may quote of a response, and which URLs may hide a password in their host.
#include "programs/baton/push/secrets.h"

#include "tests/support/catch.h"

namespace baton::push::secrets_test {

TEST_CASE("a password is hidden as it is written, decoded, and in base64") {
  Secrets secrets;
  secrets.add_url("https://me:made%23up@host/path?to=a@b");
  secrets.add_url("key-as-name@proxy:3128");
  secrets.add_url("http://host:80/a:b@c");
  CHECK(secrets.quote("me made%23up, made#up, Basic bWU6bWFkZSN1cA==, key-as-name, a:b@c", 200) ==
        "me ***, ***, Basic ***, ***, a:b@c");
}

TEST_CASE("the path and the values of the query are hidden") {
  Secrets secrets;
  secrets.add_url("https://host/hook/T0KEN?v=2&password=made%20up&nameless#part");
  CHECK(secrets.quote("Cannot POST /hook/T0KEN?v=2&password=made%20up&nameless: made up", 200) ==
        "Cannot POST ***?v=2&password=***&***: ***");
}

TEST_CASE("a long part of the path is hidden however the response writes the slashes") {
  Secrets secrets;
  secrets.add_url("https://host/hook/T0KENT0KEN/");
  CHECK(secrets.quote(R"(hook/T0KENT0KEN, hook\/T0KENT0KEN)", 200) == R"(hook/***, hook\/***)");
}

TEST_CASE("no part of a token is left at the cut or where two overlap") {
  Secrets secrets;
  secrets.add_header_value("v 2; first=\"abcdef\",efghij");
  CHECK(secrets.quote("v 2 abcdef is wrong", 7) == "v 2 ***");
  CHECK(secrets.quote("(abcdefghij)", 200) == "(***)");
}

TEST_CASE("a quotation is one line of text") {
  Secrets secrets;
  secrets.add_url("http://:@host");
  CHECK(secrets.quote("a\x1b[2J\r\nb\xff\n", 200) == "a [2J  b\xef\xbf\xbd");
  CHECK(secrets.quote("a\xc3\xa4", 2) == "a");
}

TEST_CASE("an at sign is stray unless it is the only one and ends the user's part") {
  for (const char* url : {"http://host", "http://me:pw@host/x", "me:pw@host", "http://a%40b:c@d"})
    CHECK_FALSE(has_stray_at_sign(url));
  for (const char* url : {"http://me:1#2@host", "me:1/2@host", "http://me:1?2@host",
                          "http://me:a@b@host", "http://me:a@b/c@host", "me:a://b@host"})
    CHECK(has_stray_at_sign(url));
}

}  // namespace baton::push::secrets_test
