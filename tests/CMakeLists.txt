# support/: what several libraries' unit tests share. Temporary folders, fixtures, file systems that forget or fail.
file(GLOB sources CONFIGURE_DEPENDS support/*.cc)
list(FILTER sources EXCLUDE REGEX "/(main|loopback_only)\\.cc$")
add_library(test_support STATIC EXCLUDE_FROM_ALL ${sources})
target_link_libraries(test_support PUBLIC lib_base)
target_compile_definitions(test_support PRIVATE RESCUE_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
share_headers(test_support hot)

if(RESCUE_TESTS OR RESCUE_MODEL_CHECKS)
  add_library(test_main OBJECT EXCLUDE_FROM_ALL support/main.cc support/loopback_only.cc)
  target_link_libraries(test_main PRIVATE Catch2::Catch2)
  target_compile_options(test_main PRIVATE -O0)
  set_target_properties(test_main PROPERTIES IS_UNIT_TEST ON UNITY_BUILD OFF)

  # It is preloaded into programs without sanitizers, such as Python.
  add_library(loopback-only MODULE support/loopback_only.cc)
  set_target_properties(loopback-only PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS -Wl,--as-needed
                                                 LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

  if(Catch2_VERSION VERSION_LESS 3)
    foreach(header IN ITEMS catch_all catch_get_random_seed catch_session catch_test_case_info catch_test_macros
                            catch_version_macros generators/catch_generators generators/catch_generators_range
                            matchers/catch_matchers_string reporters/catch_reporter_event_listener
                            reporters/catch_reporter_registrars)
      file(CONFIGURE OUTPUT catch2-v2/catch2/${header}.hpp CONTENT "#include \"tests/support/catch2_v2.h\"\n")
    endforeach()
    target_include_directories(Catch2::Catch2 INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/catch2-v2)
  endif()
elseif(why_no_tests)
  # Without any test, ctest would report success.
  add_test(NAME "${why_no_tests}" COMMAND ${CMAKE_COMMAND} -E false)
endif()

if(RESCUE_SANITIZE)
  # Every fuzz/NAME_fuzzer.cc is a fuzz target; suites/fuzz/README.md.
  file(GLOB fuzzers CONFIGURE_DEPENDS suites/fuzz/*_fuzzer.cc)
  add_custom_target(fuzzers)
  foreach(source IN LISTS fuzzers)
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} EXCLUDE_FROM_ALL ${source})
    add_dependencies(fuzzers ${name})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE lib_rpc lib_rejoin lib_undelete test_support)
    target_compile_options(${name} PRIVATE -fPIC ${RESCUE_COLD_OPTIMIZATION})  # as the headers of a library were compiled
    share_headers(${name} ${cold_level})
  endforeach()
endif()

add_subdirectory(checks/decisions)

if(RESCUE_TESTS)
  set(selection_test ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/checks/structure/selection_test.py)
  add_labeled_test("tests: a new test changes no other" unit ${selection_test} Draws)
  add_labeled_test("tests: one list names what CI leaves out" unit ${selection_test} LeftOut)
endif()

# What the tiers and bench/ run beside the program itself.
add_executable(die-everywhere suites/peers/crash/die_everywhere.cc)
target_link_libraries(die-everywhere PRIVATE lib_local test_support)
add_executable(reshape-backend suites/peers/reshape_backend.cc)
target_link_libraries(reshape-backend PRIVATE lib_bolt)
add_executable(check-speed bench/check_speed.cc)
target_link_libraries(check-speed PRIVATE lib_bolt)
foreach(tool IN ITEMS die-everywhere reshape-backend check-speed)
  set_target_properties(${tool} PROPERTIES EXCLUDE_FROM_ALL ON)
  target_compile_options(${tool} PRIVATE -fPIC)  # as the headers of a library were compiled
  share_headers(${tool} hot)
endforeach()
