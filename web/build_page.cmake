# Builds the page and writes its files into a C++ source. When the page cannot be built, the source holds one that says
# why: the programs are of use without it.
#
#   cmake -DSOURCE=web -DWORK=FOLDER -DOUTPUT=page_files.cc -P build_page.cmake
#
# npm runs on a copy in WORK, so SOURCE is only read. WORK/dist exists if, and only if, the page was built.
cmake_minimum_required(VERSION 4.4)

# Runs npm in WORK. If that fails, shows its words and sets `missing` to `meaning`.
function(run_npm meaning)
  execute_process(COMMAND "${NPM}" ${ARGN} WORKING_DIRECTORY "${WORK}" TIMEOUT 180
    RESULT_VARIABLE result OUTPUT_VARIABLE said ERROR_VARIABLE said)
  if(NOT result EQUAL 0)
    message(NOTICE "${said}")
    set(missing "${meaning}" PARENT_SCOPE)
  endif()
endfunction()

# Makes WORK/dist, or sets `missing`.
function(build_page)
  find_program(NPM npm)
  if(NOT NPM)
    set(missing "npm was not found")
    return(PROPAGATE missing)
  endif()

  execute_process(COMMAND node --print process.versions.node OUTPUT_VARIABLE version ERROR_QUIET)
  if(NOT version VERSION_GREATER_EQUAL 26)
    set(missing "Node.js 26 or later was not found")
    return(PROPAGATE missing)
  endif()

  foreach(name .npmrc help index.html package.json package-lock.json src tsconfig.json vite.config.ts)
    file(REMOVE_RECURSE "${WORK}/${name}")
    file(COPY "${SOURCE}/${name}" DESTINATION "${WORK}" NO_SOURCE_PERMISSIONS)
  endforeach()

  file(SHA256 "${WORK}/package-lock.json" lock)
  set(installed "${WORK}/node_modules/.installed-${lock}")
  if(NOT EXISTS "${installed}")
    run_npm("npm could not fetch the packages of the page"
      ci --omit=dev --prefer-offline --fetch-retries=0 --fetch-timeout=20000)
    if(missing)
      return(PROPAGATE missing)
    endif()
  endif()

  get_filename_component(root "${SOURCE}/.." ABSOLUTE)
  set(ENV{BATON_SOURCE} "${root}")
  run_npm("Vite could not build the page" run build)
  # Only now, since npm passes over the native parts of Vite in silence when it cannot fetch them.
  if(NOT missing)
    file(TOUCH "${installed}")
  endif()
  return(PROPAGATE missing)
endfunction()

# String literals, which compile far quicker than lists of numbers.
function(write_source folder)
  find_program(OD od PATHS /usr/bin /bin REQUIRED)
  file(GLOB_RECURSE names RELATIVE "${folder}" "${folder}/*")
  foreach(name IN LISTS names)
    file(SIZE "${folder}/${name}" size)
    # od prints each byte as a space and three octal digits. CMake's regular expressions would take seconds for that.
    execute_process(COMMAND "${OD}" -An -v -to1 "${folder}/${name}" OUTPUT_VARIABLE bytes COMMAND_ERROR_IS_FATAL ANY)
    string(REPLACE "\n" "" bytes "${bytes}")
    string(REPLACE " " "\\" bytes "${bytes}")
    string(APPEND files "      {\"/${name}\", {\"${bytes}\", ${size}}},\n")
  endforeach()
  configure_file("${SOURCE}/page_files.cc.in" "${OUTPUT}" @ONLY NO_SOURCE_PERMISSIONS)
endfunction()

build_page()
if(missing)
  message(NOTICE "warning: ${missing}, so the programs are built without the page. Configure again to try again.")
  file(REMOVE_RECURSE "${WORK}/dist")
  configure_file("${SOURCE}/missing.html.in" "${WORK}/missing/index.html" @ONLY NO_SOURCE_PERMISSIONS)
  write_source("${WORK}/missing")
else()
  write_source("${WORK}/dist")
endif()
