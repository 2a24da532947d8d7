# etcd-rescue: see README.md for what it is, rescue/README.md for the libraries.
cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
set(CMAKE_CXX_FLAGS_RELEASE -O2 CACHE STRING "compiler flags of a release build")
project(etcd-rescue VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(RESCUE_STATIC "a static binary, without support for disks and TPMs" OFF)
set(RESCUE_TESTS AUTO CACHE STRING "unit tests for ctest: ON, OFF, or AUTO for if Catch2 is installed")
option(RESCUE_SANITIZE "AddressSanitizer, UndefinedBehaviorSanitizer and the fuzz targets (clang++)" OFF)
option(RESCUE_THOROUGH "with RESCUE_SANITIZE: all instrumentation, for runs that take hours" OFF)
option(RESCUE_MODEL_CHECKS "without RESCUE_TESTS: the longest unit tests, as the target model-checks" OFF)
option(RESCUE_BATCH "compile many libraries as one file: faster from nothing, slower after an edit" OFF)
option(CMAKE_UNITY_BUILD "compile each library as one file, which takes a third of the time" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

include(rescue/dependencies.cmake)

add_compile_options(-Wall -Wextra -Wconversion -Wshadow)
add_compile_definitions(_FILE_OFFSET_BITS=64 ZLIB_CONST RESCUE_VERSION="${PROJECT_VERSION}")
include_directories(${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
enable_testing()
set(is_unit_test "$<BOOL:$<TARGET_PROPERTY:IS_UNIT_TEST>>")
if(RESCUE_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  # Edge counters guide the fuzz targets. Tracing comparisons as well slows every unit test down, so
  # only the preset "fuzz" does that.
  set(coverage -fsanitize-coverage=inline-8bit-counters,pc-table)
  if(NOT RESCUE_THOROUGH)
    list(APPEND coverage -fsanitize-coverage-ignorelist=${PROJECT_SOURCE_DIR}/tests/support/coverage.ignorelist)
    add_compile_options(-fsanitize-ignorelist=${PROJECT_SOURCE_DIR}/tests/support/ubsan.ignorelist
                        -fsanitize-address-use-after-return=never)
  endif()
  add_compile_options("$<$<NOT:${is_unit_test}>:${coverage}>")
  add_link_options(-fsanitize=address,undefined)
else()
  # On arm64 without BTI: GCC 14's unwinder jumps to where clang puts no landing mark.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -ftrivial-auto-var-init=zero
                      $<IF:$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},aarch64>,-mbranch-protection=pac-ret,-fcf-protection>)
  # Each program keeps only the functions that it calls.
  add_compile_options(-ffunction-sections -fdata-sections)
  add_link_options(-Wl,--gc-sections,--as-needed)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  # Some compilers predefine another level. Unoptimized code cannot be fortified.
  add_compile_options(-U_FORTIFY_SOURCE
                      "$<$<NOT:$<OR:$<CONFIG:Debug>,${is_unit_test}>>:-D_FORTIFY_SOURCE=3>")
  add_link_options($<$<NOT:$<BOOL:${RESCUE_STATIC}>>:-pie> -Wl,-z,relro,-z,now,-z,noexecstack)
endif()

if(RESCUE_STATIC)
  add_compile_definitions(RESCUE_STATIC)
  # Unwind tables remain for exceptions. The rest serves debuggers, and this binary is stripped.
  add_compile_options(-fno-asynchronous-unwind-tables)
  add_link_options(-static-pie -Wl,--icf=all,-O2,-z,pack-relative-relocs,-s)
endif()

include(rescue/groups.cmake)
include(rescue/libraries.cmake)

add_subdirectory(rescue)
add_subdirectory(tests)
