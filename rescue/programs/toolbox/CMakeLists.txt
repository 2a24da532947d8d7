rescue_library(toolbox DEPENDS lib_shared lib_check lib_rejoin lib_undelete lib_initialize CLI11::CLI11)
add_executable(etcd-rescue main/main.cc main/without_clone3.cc)
target_link_libraries(etcd-rescue PRIVATE lib_toolbox)
target_compile_definitions(etcd-rescue PRIVATE ETCD_RESCUE_COMMIT="$ENV{ETCD_RESCUE_COMMIT}")  # of a release
if(RESCUE_STATIC)
  target_link_options(etcd-rescue PRIVATE LINKER:--wrap=__clone3)
endif()

# Completion, manual page and the schema of a job come from the program itself.
set(documents ${PROJECT_BINARY_DIR}/documents)
set(make_documents ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/make-documents $<TARGET_FILE:etcd-rescue> ${documents})
install(TARGETS etcd-rescue RUNTIME DESTINATION bin)

set(python ${PYTHON} ${PROJECT_SOURCE_DIR}/tests/lib/etcdlab/network.py ${PYTHON})
set(program $<TARGET_FILE:etcd-rescue>)
set(output_schema "toolbox: what --json prints is in the schema")
set(check_output ${python} ${PROJECT_SOURCE_DIR}/rescue/repair/session/output_schema_test.py ${program})
set(released "toolbox: what was released keeps working")
set(check_released ${python} ${PROJECT_SOURCE_DIR}/tests/released/check ${program})
if(RESCUE_MODEL_CHECKS)
  add_labeled_test("${output_schema} (in full)" exhaustive ${check_output})
  add_labeled_test("${released} (in full)" exhaustive ${check_released})
endif()
if(RESCUE_TESTS)
  add_labeled_test("toolbox: every command is in the manual page" unit ${make_documents})
  add_labeled_test("toolbox: what README, manual and guides name is there" unit
                   ${python} ${PROJECT_SOURCE_DIR}/tests/checks/docs/pages_test.py ${program})
  add_labeled_test("toolbox: every error names a step that is possible in the image" unit
                   ${python} ${PROJECT_SOURCE_DIR}/tests/checks/docs/image_hints_test.py)
  add_labeled_test("toolbox: the build enforces the rules of the groups" unit
                   ${python} ${PROJECT_SOURCE_DIR}/tests/checks/structure/rules_test.py ${program} ${CMAKE_READELF})
  add_labeled_test("toolbox: the lists for auditors are complete" unit
                   ${PYTHON} ${PROJECT_SOURCE_DIR}/tests/checks/structure/auditors_test.py)
  add_labeled_test("toolbox: the README's installation steps work" unit
                   ${python} ${PROJECT_SOURCE_DIR}/tests/suites/release/install_test.py)
  add_labeled_test("toolbox: no message has a count before a fixed plural" unit
                   ${python} ${PROJECT_SOURCE_DIR}/tests/checks/wording/plurals_test.py)
  set(job_schema "toolbox: the job's schema and run --check say the same")
  add_labeled_test(${job_schema} unit ${python} ${PROJECT_SOURCE_DIR}/rescue/repair/unattended/job_schema_test.py
                   ${program} $<TARGET_FILE:check-jobs>)
  add_labeled_test(${output_schema} unit ${check_output})
  add_labeled_test(${released} unit ${check_released})
  # These start the program hundreds of times, and each search for leaks at its end takes as long as a whole inspection.
  set_tests_properties(${job_schema} ${output_schema} ${released}
                       PROPERTIES ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=path_list_append:detect_leaks=0")
endif()
if(NOT RESCUE_SANITIZE AND NOT RESCUE_STATIC AND NOT CMAKE_CROSSCOMPILING)
  add_custom_command(TARGET etcd-rescue POST_BUILD COMMAND ${make_documents} VERBATIM)
  install(FILES ${documents}/etcd-rescue.8 DESTINATION share/man/man8)
  install(FILES ${PROJECT_SOURCE_DIR}/tui/etcd-rescue-wizard.1 DESTINATION share/man/man1)
  install(FILES ${documents}/etcd-rescue.bash RENAME etcd-rescue DESTINATION share/bash-completion/completions)
  install(FILES ${documents}/etcd-rescue-check.service ${documents}/etcd-rescue-check.timer DESTINATION lib/systemd/system)
  install(FILES ${documents}/job.schema.json ${PROJECT_SOURCE_DIR}/rescue/manual/output.schema.json DESTINATION share/doc/etcd-rescue)
endif()
