#include "common/net/tls/tls_context.h"

#include <regex>

#include <openssl/ssl.h>
#include <sys/stat.h>

#include "tests/support/catch.h"
#include "tests/support/temp_directory.h"
#include "tests/unit/tls/issuer.h"

namespace baton::tls_context_test {
namespace {

using Catch::Contains;
using std::chrono::days;
using testing::Issuer;
using testing::manager;
using enum Principal::Role;

std::string refusal(TlsFiles files, Principal::Role role = kManager) {
  return TlsContext::make(std::move(files), role).status().message();
}

TEST_CASE("a daemon learns its name and its days from its files") {
  const Issuer issuer;
  const auto context = TlsContext::make(issuer.files(manager("m1")), kManager).value();
  CHECK(context->principal() == manager("m1"));
  CHECK(context->expires().ms / 1000 == issuer.now.ms / 1000 + 86'400);
  CHECK(context->authority_validity().until == issuer.authority.expires());
}

TEST_CASE("a key exchange in a finite field is refused, and one on a curve is not") {
  const auto context = TlsContext::make(Issuer().files(manager("m1")), kManager).value();
  const auto allows = [&](int group) {
    return SSL_CTX_get_security_callback(context->native())(nullptr, context->native(),
                                                            SSL_SECOP_CURVE_CHECK, 128, group,
                                                            nullptr, nullptr) == 1;
  };
  for (const int group : {NID_ffdhe2048, NID_ffdhe4096, NID_ffdhe8192}) CHECK_FALSE(allows(group));
  for (const int group : {NID_X25519, NID_X9_62_prime256v1, NID_secp384r1}) CHECK(allows(group));
}

TEST_CASE("files that do not fit are refused by name") {
  const Issuer issuer;
  TlsFiles files = issuer.files(manager("m1"));
  CHECK_THAT(refusal(files, kCenter),
             Contains("dir/tls.crt needs one URI baton://CLUSTER/center/"));
  SECTION("the key of another certificate") {
    files.key = issuer.files(manager("m1")).key;
    CHECK_THAT(refusal(files), Contains("dir/tls.key is not the key of"));
  }
  SECTION("another authority") {
    files.authorities = Issuer().trust().authorities;
    CHECK_THAT(refusal(files), Contains("dir/tls.crt does not pass with dir/ca.crt"));
  }
  SECTION("swapped files") {
    std::swap(files.certificate, files.key);
    CHECK_THAT(refusal(files), Contains("dir/tls.crt has no certificate"));
  }
  SECTION("a second authority that was cut off") {
    files.authorities += files.authorities.substr(0, 200);
    CHECK_THAT(refusal(files), Contains("dir/ca.crt has a damaged certificate"));
  }
  SECTION("a second authority with trust settings") {
    files.authorities +=
        std::regex_replace(files.authorities, std::regex(" CERTIFICATE-"), " TRUSTED CERTIFICATE-");
    CHECK_THAT(refusal(files), Contains("dir/ca.crt has a TRUSTED CERTIFICATE"));
  }
  SECTION("half a pair, which a client may not have either") {
    files.key.reset();
    CHECK(refusal(files, kUser) == "dir/tls.key is missing");
  }
}

TEST_CASE("only a client can do with ca.crt alone") {
  const Issuer issuer;
  CHECK(refusal(issuer.trust(), kUser).empty());
  CHECK(refusal(issuer.trust()) == "dir/tls.crt is missing");
}

TEST_CASE("a certificate outside its time is unavailable, because the clock may be wrong") {
  const int made_ago = GENERATE(2, -2);
  const Status status =
      TlsContext::make(Issuer().files(manager("m1"), {}, days(made_ago)), kManager).status();
  CHECK(status.code() == ErrorCode::kUnavailable);
  CHECK_THAT(status.message(), Contains(made_ago > 0 ? "has expired" : "not yet valid"));
}

TEST_CASE("files work as editors and other tools save them") {
  using Change = std::string (*)(const std::string&);
  const Change change = GENERATE(values<Change>({
      [](const std::string& pem) { return std::regex_replace(pem, std::regex("\n"), "\r\n"); },
      [](const std::string& pem) { return "\xEF\xBB\xBF" + pem; },
      [](const std::string& pem) { return pem.substr(0, pem.size() - 1); },
      [](const std::string& pem) { return "Bag Attributes\n  friendlyName: m1\n" + pem + "\n\n"; },
      [](const std::string& pem) {
        std::string wide = "\xFF\xFE";
        for (const char c : pem) wide += {c, '\0'};
        return wide;
      },
  }));
  const testing::TempDirectory folder;
  const TlsFiles clean = Issuer().files(manager("m1"));
  testing::write_files(
      {"", change(clean.authorities), change(*clean.certificate), change(*clean.key)}, folder.path);
  CHECK(refusal(TlsFiles::read(folder.path).value()).empty());
}

TEST_CASE("what is no small file is refused without reading it") {
  const testing::TempDirectory folder;
  const std::string path = folder.path + "/ca.crt";
  const auto why = [&] { return TlsFiles::read(folder.path).status().message(); };
  CHECK(why() == path + " is missing");
  SECTION("a pipe") {
    REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
    CHECK_THAT(why(), Contains(path + " cannot be read"));
  }
  SECTION("a disk image") {
    std::ofstream(path) << "";
    std::filesystem::resize_file(path, std::uintmax_t{1} << 32);
    CHECK(why() == path + " has more than 1 MiB");
  }
}

}  // namespace
}  // namespace baton::tls_context_test
