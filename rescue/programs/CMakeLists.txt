# forbid_imports(TARGET FUNCTIONS name... LIBRARIES name...): checks the program after each link.
function(forbid_imports target)
  cmake_parse_arguments(FORBIDDEN "" "" "FUNCTIONS;LIBRARIES" ${ARGN})
  list(JOIN FORBIDDEN_FUNCTIONS , functions)
  list(JOIN FORBIDDEN_LIBRARIES , libraries)
  add_custom_command(TARGET ${target} POST_BUILD VERBATIM
    COMMAND ${CMAKE_COMMAND} -D PROGRAM=$<TARGET_FILE:${target}> -D READELF=${CMAKE_READELF}
            -D FUNCTIONS=${functions} -D LIBRARIES=${libraries}
            -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/check_imports.cmake)
endfunction()

add_subdirectory(shared)
add_subdirectory(toolbox)
# The image's programs need shared libraries.
if(NOT RESCUE_STATIC)
  add_subdirectory(agent)
  add_subdirectory(store)
endif()
