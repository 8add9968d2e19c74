set(generated "${PROJECT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${generated}")
set(imported error.proto broker.proto center.proto events.proto)
protobuf_generate(OUT_VAR sources PROTOS ${imported} topics.proto exchanges.proto peer.proto replica.proto storage.proto backup.proto
  DEPENDENCIES ${imported} IMPORT_DIRS "${PROJECT_SOURCE_DIR}" PROTOC_OUT_DIR "${generated}")
add_library(baton_proto STATIC ${sources})
add_library(baton::proto ALIAS baton_proto)
target_link_libraries(baton_proto PUBLIC protobuf::libprotobuf)
target_include_directories(baton_proto SYSTEM PUBLIC "${generated}")
# We could not fix UndefinedBehaviorSanitizer findings in generated code.
target_compile_options(baton_proto PRIVATE -fno-sanitize=undefined)

# A unity build has two units, so that a user's program links only the messages of the client library.
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP daemons)
list(FILTER sources INCLUDE REGEX "/(error|broker|events|topics)\\.pb\\.cc$")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP client)
set_target_properties(baton_proto PROPERTIES UNITY_BUILD_MODE GROUP UNITY_BUILD_UNIQUE_ID BATON_FILE_ID
  UNITY_BUILD_CODE_BEFORE_INCLUDE [[
// Each generated file defines the static arrays `schemas` and `file_default_instances`, so macros rename them.
// The header comes first, because its member `schemas` must keep its name.
#include <google/protobuf/generated_message_reflection.h>
#define BATON_PASTE(name, id) name##id
#define BATON_UNIQUE(name, id) BATON_PASTE(name, id)
#define schemas BATON_UNIQUE(schemas_, BATON_FILE_ID)
#define file_default_instances BATON_UNIQUE(instances_, BATON_FILE_ID)]])
