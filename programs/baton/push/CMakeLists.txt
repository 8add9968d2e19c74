# `baton consume --post`: sends tasks as signed HTTP requests. Start at post_runner.h.
add_library(baton_push STATIC
  endpoint.cc header_file.cc intake.cc libcurl.cc post_runner.cc poster.cc retry_brake.cc secrets.cc
  task_age.cc text_file.cc throttle.cc webhook.cc)
add_library(baton::push ALIAS baton_push)
# Only the header is needed: libcurl.cc loads the library.
target_include_directories(baton_push SYSTEM PRIVATE "${BATON_CURL_INCLUDE}")
target_link_libraries(baton_push
  PUBLIC baton::client baton::exec baton::net
  PRIVATE baton::warnings nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
baton_optimise_only_in_release(baton_push)
