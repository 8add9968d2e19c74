# `baton archive`: copies the event feed into PostgreSQL. Start at archiver.h.
add_library(baton_archive STATIC
  archiver.cc
  database.cc
  detail_lookup.cc
  json_rows.cc
  libpq.cc
  postgres.cc
  rows.cc)
add_library(baton::archive ALIAS baton_archive)
# Only the header is needed: libpq.cc loads the library.
find_path(BATON_LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
target_include_directories(baton_archive SYSTEM PRIVATE "${BATON_LIBPQ_INCLUDE}")
target_link_libraries(baton_archive PUBLIC baton::client PRIVATE baton::warnings ${CMAKE_DL_LIBS})
baton_optimise_only_in_release(baton_archive)
