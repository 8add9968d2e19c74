# Every library that Baton uses, with the oldest version it is known to work with (all are in Debian 12).
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)  # a project that embeds Baton links them too
find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(Protobuf 3.21 REQUIRED)
find_package(Snappy 1.1 CONFIG REQUIRED)  # LevelDB's package links it but does not find it
find_package(leveldb 1.23 CONFIG REQUIRED)
find_package(CLI11 2.1 CONFIG REQUIRED)
find_package(spdlog 1.10 CONFIG REQUIRED)
find_package(nlohmann_json 3.11 CONFIG REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(ZLIB 1.2 REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)  # 1.0; its package declares no version
find_path(BATON_CCTZ_INCLUDE cctz/time_zone.h REQUIRED DOC "Debian's package libcctz-dev has it")  # 2.3
find_library(BATON_CCTZ_LIBRARY cctz REQUIRED)
find_path(BATON_CURL_INCLUDE curl/curl.h REQUIRED DOC "Debian's package libcurl4-openssl-dev has it")  # loaded when used
include(BatonRaft)

# The AMQP door's codec is generated from the specification.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
find_file(BATON_AMQP_SPECIFICATION amqp0-9-1.stripped.extended.xml PATHS /usr/share/amqp/specs/0-9-1-rabbit REQUIRED
  DOC "Debian's package amqp-specs has it")
