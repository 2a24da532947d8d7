# Turns a folder into a library and its unit tests. tests/README.md explains what keeps this fast.

# Optimizing a library for speed takes twice as long as compiling it, and four times as long under
# sanitizers. That pays only for the libraries that loop over every page, key or WAL entry. The
# presets give all others a lower level.
set(RESCUE_COLD_OPTIMIZATION "" CACHE STRING "optimization flag for the libraries whose speed does not matter")
set(hot_libraries base edit bolt raftlog kubernetes mvcc reconstruct inspect compare plan backup)
# The unit tests of this one have too little data to repay it.
if(NOT RESCUE_SANITIZE)
  list(APPEND hot_libraries undelete)
endif()
if(RESCUE_COLD_OPTIMIZATION)
  set(cold_level cold)
else()
  set(cold_level hot)
endif()

# With RESCUE_BATCH the libraries of each of these lists are compiled as one file. They must all be hot
# or all be cold, and a program that links one of them links them all. The lists are balanced so that
# two compilers finish the image's programs at about the same time.
set(batches batch_formats batch_plans batch_knowledge batch_agent batch_network batch_toolbox)
set(batch_formats base edit bolt raftlog kubernetes mvcc)
set(batch_plans reconstruct inspect compare plan backup)
set(batch_knowledge secret disk node causes procedures report)
set(batch_agent datadir observe pipeline disks backups session guide unattended rpc tui shared agent)
set(batch_network network store_reader)
set(batch_toolbox cluster local rejoin check initialize toolbox)

# With RESCUE_BATCH the unit tests are three programs. Libraries that share a namespace or the name
# of a test file belong in different ones. All that are not listed here go into the third.
set(test_batch_1 base edit raftlog kubernetes mvcc node secret disk network store store_reader)
set(test_batch_2 reconstruct inspect compare backup causes procedures report decisions datadir cluster local rejoin
                 undelete unattended initialize)

# These check a decision or a repair on every case of a model, which takes minutes under sanitizers.
# CI runs a sample of them under sanitizers, and all of it with the libraries as they are shipped.
set(model_checks backup/restore_builder_test bolt/transaction_model_test causes/worlds_test edit/crash_test
                 edit/overlay_test compare/forks_test reconstruct/reconstruct_test inspect/recovery_test
                 plan/read_error_test plan/revision_bump_test session/cases_test session/interrupted_apply_test
                 session/page_size_test session/storage_test)
set(model_check_helpers session/survivor_damage_test)

# share_headers(TARGET KIND): the common headers are parsed once for all targets of a kind, which is
# hot, cold or test. A precompiled header only fits code with the same optimization level.
function(share_headers target kind)
  get_property(owner GLOBAL PROPERTY headers_of_${kind})
  if(owner)
    target_precompile_headers(${target} REUSE_FROM ${owner})
    return()
  endif()
  set_property(GLOBAL PROPERTY headers_of_${kind} ${target})
  target_precompile_headers(${target} PRIVATE <rescue/common/base/json.h> <filesystem> <fstream> <mutex>)
  if(kind STREQUAL test)
    target_precompile_headers(${target} PRIVATE <catch2/catch_all.hpp>)
  endif()
endfunction()

# Sets `level` to hot or cold, and `target` to the target that compiles the library's sources.
macro(find_library_target name)
  set(level ${cold_level})
  if(${name} IN_LIST hot_libraries)
    set(level hot)
  endif()
  set(target lib_${name})
  if(RESCUE_BATCH)
    foreach(batch IN LISTS batches)
      if(${name} IN_LIST ${batch})
        set(target ${batch})
      endif()
    endforeach()
  endif()
endmacro()

function(add_library_target target level)
  add_library(${target} STATIC)
  if(level STREQUAL cold)
    target_compile_options(${target} PRIVATE ${RESCUE_COLD_OPTIMIZATION})
  elseif(RESCUE_COLD_OPTIMIZATION)
    # The linker takes the first copy of a template instance. That should be an optimized one.
    target_link_options(${target} INTERFACE "LINKER:--whole-archive,$<TARGET_FILE:${target}>,--no-whole-archive")
  endif()
  share_headers(${target} ${level})
endfunction()

function(add_test_target target)
  add_executable(${target} $<TARGET_OBJECTS:test_main>)
  target_link_libraries(${target} PRIVATE test_support Catch2::Catch2)
  # Optimizing the tests themselves takes longer than it saves.
  # GCC finds shadowed names between the test files that are compiled together.
  target_compile_options(${target} PRIVATE -O0 $<$<CXX_COMPILER_ID:GNU>:-Wno-shadow>)
  set_target_properties(${target} PROPERTIES IS_UNIT_TEST ON)
  share_headers(${target} test)
endfunction()

# tests/run sets the environment for the presets. In a plain build, ctest does what its quick run does.
set(test_environment ETCD_RESCUE_LOOPBACK_ONLY=$<TARGET_FILE:loopback-only>)
if(RESCUE_SANITIZE OR RESCUE_MODEL_CHECKS)
  execute_process(COMMAND unshare --mount true RESULT_VARIABLE may_lack_namespaces ERROR_QUIET)
else()
  set(is_plain_build ON)
  set(may_lack_namespaces ON)
  file(STRINGS ${PROJECT_SOURCE_DIR}/tests/run seed REGEX "^seed=")
  string(REPLACE seed ETCD_RESCUE_SEED seed ${seed})
  list(APPEND test_environment ETCD_RESCUE_SAMPLE=ON ${seed})
endif()

# add_labeled_test(NAME LABEL COMMAND...): every unit test has the label "unit". If the quick run
# takes only a sample of it, a second test with the label "exhaustive" runs that part in full.
function(add_labeled_test name label)
  if(is_plain_build AND label STREQUAL "exhaustive")
    return()
  endif()
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 1500 SKIP_RETURN_CODE 77
                       ENVIRONMENT "${test_environment}")
  # The toolbox searches the machine for etcd's data, and would find what another test has locked.
  if(may_lack_namespaces AND name MATCHES "^toolbox/")
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
  if(label STREQUAL "exhaustive")
    set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS processor:1)
  endif()
endfunction()

function(add_model_checks name files libraries)
  foreach(path IN LISTS files)
    get_filename_component(file ${path} NAME_WE)
    if(NOT ${name}/${file} IN_LIST model_checks AND NOT ${name}/${file} IN_LIST model_check_helpers)
      continue()
    endif()
    if(NOT TARGET model-checks)
      add_test_target(model-checks)
      set_target_properties(model-checks PROPERTIES EXCLUDE_FROM_ALL ON UNITY_BUILD OFF)
    endif()
    target_sources(model-checks PRIVATE ${path})
    target_link_libraries(model-checks PRIVATE lib_${name} ${libraries})
    if(${name}/${file} IN_LIST model_checks)
      add_labeled_test("${name}/${file} (in full)" exhaustive model-checks --filenames-as-tags
                       "[#${file}][exhaustive]")
    endif()
  endforeach()
endfunction()

function(add_unit_tests name files libraries)
  if(NOT RESCUE_BATCH)
    set(target test_${name})
  elseif(name IN_LIST test_batch_1)
    set(target test_batch_1)
  elseif(name IN_LIST test_batch_2)
    set(target test_batch_2)
  else()
    set(target test_batch_3)
  endif()
  if(NOT TARGET ${target})
    add_test_target(${target})
  endif()
  target_sources(${target} PRIVATE ${files})
  target_link_libraries(${target} PRIVATE lib_${name} ${libraries})
  # One process for each file: starting one under AddressSanitizer takes longer than most cases do.
  foreach(path IN LISTS files)
    # A file without test cases only helps the others.
    file(STRINGS ${path} cases REGEX "^[A-Z_]*TEST_CASE" LIMIT_COUNT 1)
    if(cases)
      get_filename_component(file ${path} NAME_WE)
      get_target_property(other ${target} LIBRARY_OF_${file})
      if(other)
        message(FATAL_ERROR "${name} and ${other} both have a ${file}.cc, so they need different test batches.")
      endif()
      set_target_properties(${target} PROPERTIES LIBRARY_OF_${file} ${name})
      add_labeled_test(${name}/${file} unit ${target} --filenames-as-tags "[#${file}]")
      file(STRINGS ${path} exhaustive REGEX "\"\\[exhaustive\\]\"" LIMIT_COUNT 1)
      if(exhaustive AND NOT ${name}/${file} IN_LIST model_checks)
        add_labeled_test("${name}/${file} (in full)" exhaustive ${target} --filenames-as-tags
                         "[#${file}][exhaustive]")
      endif()
    endif()
  endforeach()
endfunction()

if(RESCUE_BATCH)
  # Compiling a batch takes up to 2.5 GiB of memory.
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR compilers "(${memory_mib} + 1000) / 2560")
  if(compilers LESS 1)
    set(compilers 1)
  endif()
  # Ninja would start more compilers than there are processors, and they evict each other's caches.
  cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
  if(processors GREATER 0 AND processors LESS compilers)
    set(compilers ${processors})
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS batches=${compilers})
  set(CMAKE_JOB_POOL_COMPILE batches)
endif()

# rescue_library(NAME DEPENDS library... [TEST_DEPENDS library...]): everything in this folder is
# one library, lib_NAME. Files named *_test.cc are its unit tests. They may also use tests/support
# and the libraries after TEST_DEPENDS.
function(rescue_library name)
  cmake_parse_arguments(LIB "" "" "DEPENDS;TEST_DEPENDS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS *.cc)
  set(tests ${sources})
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")

  declare_library(${name} ${LIB_DEPENDS})
  find_library_target(${name})
  if(NOT TARGET ${target})
    add_library_target(${target} ${level})
  endif()
  if(NOT target STREQUAL lib_${name})
    add_library(lib_${name} ALIAS ${target})
    # A batch cannot link itself.
    list(TRANSFORM ${target} PREPEND lib_ OUTPUT_VARIABLE in_same_batch)
    list(REMOVE_ITEM LIB_DEPENDS ${in_same_batch})
  endif()
  target_sources(${target} PRIVATE ${sources})
  target_link_libraries(${target} PUBLIC ${LIB_DEPENDS})

  if(RESCUE_TESTS AND tests)
    add_unit_tests(${name} "${tests}" "${LIB_TEST_DEPENDS}")
  elseif(RESCUE_MODEL_CHECKS)
    add_model_checks(${name} "${tests}" "${LIB_TEST_DEPENDS}")
  endif()
endfunction()

# add_program(NAME SOURCE LIBRARY): a program whose main() uses the project's headers.
function(add_program name source library)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE ${library})
  target_compile_options(${name} PRIVATE -fPIC ${RESCUE_COLD_OPTIMIZATION})  # as the shared headers
  share_headers(${name} ${cold_level})
endfunction()

# compile_separately(NAME file...): these files of a library are never joined with others.
function(compile_separately name)
  find_library_target(${name})
  set_source_files_properties(${ARGN} TARGET_DIRECTORY ${target} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
