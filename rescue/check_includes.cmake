# Fails if a library includes a header of a library that it does not depend on. groups.cmake runs this
# script in the repository's root, with a TABLE that calls check_library for each library.
cmake_minimum_required(VERSION 3.25)

# check_library(DIRECTORY USABLE_DIRECTORY...)
function(check_library own)
  file(GLOB_RECURSE files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${own}/*.cc ${own}/*.h)
  list(FILTER files EXCLUDE REGEX "_(test\\.cc|testing\\.h|fixture\\.h)$")
  foreach(path IN LISTS files)
    file(STRINGS ${path} includes REGEX "^# *include *(\"|<rescue/|<tui/)")
    foreach(line IN LISTS includes)
      string(REGEX REPLACE "^[^\"<]*[\"<]([^\">]*).*" "\\1" header "${line}")
      cmake_path(GET header PARENT_PATH directory)
      if(NOT directory IN_LIST ARGN)
        message(SEND_ERROR "${path} includes ${header}, but its library does not depend on that one. "
                           "See rescue/README.md.")
      endif()
    endforeach()
  endforeach()
endfunction()

include(${TABLE})
