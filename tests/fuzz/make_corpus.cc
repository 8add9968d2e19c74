// Writes the seed corpora: fuzz_make_corpus DIR. Rerun it when a format or a target's steps change.
// Inputs found by fuzzing are kept.
#include <cstdio>

#include "tests/fuzz/corpus.h"

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: fuzz_make_corpus DIR\n");
    return 2;
  }
  using namespace baton::fuzz;
  set_corpus_directory(argv[1]);
  frame_decoder_corpus();
  client_requests_corpus();
  session_ledger_corpus();
  recovery_readers_corpus();
  segment_scanner_corpus();
  ledger_bytes_corpus();
  typed_texts_corpus();
  client_library_corpus();
  center_channel_corpus();
  manager_links_corpus();
  tls_filter_corpus();
  amqp_frames_corpus();
  topics_corpora();
  return 0;
}
