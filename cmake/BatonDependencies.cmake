# Every library that Baton uses, with the oldest version it is known to work with (all are in Debian 12).
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)  # a project that embeds Baton links them too
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(Protobuf 3.21 REQUIRED)
find_package(Snappy 1.1 CONFIG REQUIRED)  # LevelDB's package links it but does not find it
find_package(leveldb 1.23 CONFIG REQUIRED)
find_package(CLI11 2.1 CONFIG REQUIRED)
find_package(spdlog 1.10 CONFIG REQUIRED)
find_package(nlohmann_json 3.11 CONFIG REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(ZLIB 1.2 REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)  # 1.0; its package declares no version

# C-Raft is linked statically, so that the package runs on a Debian 12 without the backports.
find_path(BATON_RAFT_INCLUDE raft.h REQUIRED)
find_library(BATON_RAFT_LIBRARY libraft.a REQUIRED)
file(STRINGS "${BATON_RAFT_INCLUDE}/raft.h" baton_raft_version REGEX "^#define RAFT_VERSION_(MAJOR|MINOR|RELEASE) ")
string(REGEX REPLACE "#define RAFT_VERSION_[A-Z]+ +" "" baton_raft_version "${baton_raft_version}")
string(REPLACE ";" "." baton_raft_version "${baton_raft_version}")
if("${baton_raft_version}" VERSION_LESS 0.22.1)
  message(FATAL_ERROR "Baton needs C-Raft 0.22.1 or later: 0.15 can commit an entry that a later leader overwrites. "
    "${BATON_RAFT_INCLUDE}/raft.h is older. Install libraft-dev from bookworm-backports, as scripts/run.sh does.")
endif()
add_library(baton::c_raft STATIC IMPORTED GLOBAL)
set_target_properties(baton::c_raft PROPERTIES
  IMPORTED_LOCATION "${BATON_RAFT_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${BATON_RAFT_INCLUDE}")

# The AMQP door's codec is generated from the specification.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
find_file(BATON_AMQP_SPECIFICATION amqp0-9-1.stripped.extended.xml PATHS /usr/share/amqp/specs/0-9-1-rabbit REQUIRED
  DOC "Debian's package amqp-specs has it")
