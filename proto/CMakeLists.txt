# protoc by hand: protobuf_generate() of CMake 3.25 drops the proto/ folder from the output paths.
set(generated "${PROJECT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${generated}")
foreach(name error broker center events topics exchanges peer replica storage backup)
  add_custom_command(
    OUTPUT "${generated}/proto/${name}.pb.cc" "${generated}/proto/${name}.pb.h"
    COMMAND protobuf::protoc --cpp_out "${generated}" -I "${PROJECT_SOURCE_DIR}" "proto/${name}.proto"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    DEPENDS error.proto broker.proto center.proto events.proto ${name}.proto
    VERBATIM)
  list(APPEND sources "${generated}/proto/${name}.pb.cc")
endforeach()
add_library(baton_proto STATIC ${sources})
add_library(baton::proto ALIAS baton_proto)
target_link_libraries(baton_proto PUBLIC protobuf::libprotobuf)
target_include_directories(baton_proto SYSTEM PUBLIC "${generated}")
# We could not fix UndefinedBehaviorSanitizer findings in generated code.
target_compile_options(baton_proto PRIVATE -fno-sanitize=undefined)
# The private names of generated files clash.
set_target_properties(baton_proto PROPERTIES UNITY_BUILD OFF)
