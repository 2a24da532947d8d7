# Decisions as data; see README.md. Only the unit test is built by default.
add_library(recordings STATIC EXCLUDE_FROM_ALL condense.cc recording.cc replay.cc yaml_text.cc)
target_link_libraries(recordings PUBLIC lib_report)
target_compile_options(recordings PRIVATE ${RESCUE_COLD_OPTIMIZATION})
share_headers(recordings ${cold_level})

if(RESCUE_TESTS)
  add_library(lib_decisions ALIAS recordings)
  add_unit_tests(decisions ${CMAKE_CURRENT_SOURCE_DIR}/recordings_test.cc "")
endif()

# add_recording_tool(NAME SOURCE...): a program with which real scenes are recorded and checked.
function(add_recording_tool name)
  add_executable(${name} EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(${name} PRIVATE recordings lib_toolbox)
  target_compile_options(${name} PRIVATE -fPIC ${RESCUE_COLD_OPTIMIZATION})
  share_headers(${name} ${cold_level})
endfunction()

add_recording_tool(etcd-rescue-recorder recorder.cc)
add_recording_tool(condense-plays condense_main.cc)
add_custom_target(recording-tools DEPENDS etcd-rescue-recorder condense-plays)
