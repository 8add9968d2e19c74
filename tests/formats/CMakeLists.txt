# Golden bytes of every format. Each part names its sources in a file of its own.
file(GLOB parts CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cmake")
foreach(part ${parts})
  include("${part}")
endforeach()
