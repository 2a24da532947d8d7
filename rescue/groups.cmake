# Enforces the direction of dependencies that rescue/CMakeLists.txt declares. A wrong DEPENDS fails
# when CMake configures, and an #include without its DEPENDS fails the build.

# rescue_group(NAME [USES group...] [DIRECTORY path]): adds the libraries of one group.
function(rescue_group name)
  cmake_parse_arguments(GROUP "" "DIRECTORY" "USES" ${ARGN})
  set(usable_groups ${name})
  foreach(other IN LISTS GROUP_USES)
    get_property(through_other GLOBAL PROPERTY groups_usable_by_${other})
    list(APPEND usable_groups ${through_other})
  endforeach()
  list(REMOVE_DUPLICATES usable_groups)
  set_property(GLOBAL PROPERTY groups_usable_by_${name} ${usable_groups})
  # declare_library reads `current_group` and `usable_groups`.
  set(current_group ${name})
  if(GROUP_DIRECTORY)
    add_subdirectory(${GROUP_DIRECTORY} ${PROJECT_BINARY_DIR}/${name})
  else()
    add_subdirectory(${name})
  endif()
endfunction()

# declare_library(NAME DEPENDENCY...): checks and records which of our libraries the one in the
# current directory uses.
function(declare_library name)
  set(usable ${name})
  list(FILTER ARGN INCLUDE REGEX "^lib_")
  list(TRANSFORM ARGN REPLACE "^lib_" "")
  foreach(other IN LISTS ARGN)
    get_property(group GLOBAL PROPERTY group_of_${other})
    if(NOT group IN_LIST usable_groups)
      list(JOIN usable_groups ", " groups)
      message(FATAL_ERROR "lib_${name} must not depend on lib_${other}. It may use only the libraries "
                          "that come before it in these groups: ${groups}. See rescue/README.md.")
    endif()
    get_property(through_other GLOBAL PROPERTY libraries_usable_by_${other})
    list(APPEND usable ${through_other})
  endforeach()
  list(REMOVE_DUPLICATES usable)
  file(RELATIVE_PATH directory ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set_property(GLOBAL PROPERTY libraries_usable_by_${name} ${usable})
  set_property(GLOBAL PROPERTY group_of_${name} ${current_group})
  set_property(GLOBAL PROPERTY directory_of_${name} ${directory})
  set_property(GLOBAL APPEND PROPERTY all_libraries ${name})
endfunction()

# forbid_group(NAME GROUP): the library must not use that group, not even through other libraries.
function(forbid_group name forbidden)
  get_property(usable GLOBAL PROPERTY libraries_usable_by_${name})
  foreach(other IN LISTS usable)
    get_property(group GLOBAL PROPERTY group_of_${other})
    if(group STREQUAL forbidden)
      message(FATAL_ERROR "lib_${name} must not depend on lib_${other}, which is in the group ${forbidden}. "
                          "See rescue/README.md.")
    endif()
  endforeach()
endfunction()

# check_includes_before(TARGET...): the linker misses a wrong #include if the header has all the code,
# or if both libraries are compiled as one file. So check_includes.cmake reads the sources.
function(check_includes_before)
  get_property(libraries GLOBAL PROPERTY all_libraries)
  set(table "")
  foreach(name IN LISTS libraries)
    get_property(usable GLOBAL PROPERTY libraries_usable_by_${name})
    get_property(own GLOBAL PROPERTY directory_of_${name})
    set(directories "")
    foreach(other IN LISTS usable)
      get_property(directory GLOBAL PROPERTY directory_of_${other})
      string(APPEND directories " ${directory}")
    endforeach()
    string(APPEND table "check_library(${own}${directories})\n")
  endforeach()
  set(table_file ${PROJECT_BINARY_DIR}/library_table.cmake)
  file(CONFIGURE OUTPUT ${table_file} CONTENT "${table}")
  add_custom_target(check-includes ALL
    COMMAND ${CMAKE_COMMAND} -D TABLE=${table_file} -P ${PROJECT_SOURCE_DIR}/rescue/check_includes.cmake
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
  foreach(target IN LISTS ARGN)
    if(TARGET ${target})
      add_dependencies(${target} check-includes)
    endif()
  endforeach()
endfunction()
