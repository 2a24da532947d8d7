# Fails, and deletes the program, if it imports a function or links a library that it must not use.
# Usage: cmake -D PROGRAM=FILE -D READELF=TOOL -D FUNCTIONS=a,b -D LIBRARIES=liba,libb -P THIS_FILE
cmake_minimum_required(VERSION 3.25)

execute_process(COMMAND ${READELF} --wide --dynamic --dyn-syms ${PROGRAM}
                OUTPUT_VARIABLE listing COMMAND_ERROR_IS_FATAL ANY)
if(NOT listing MATCHES "\\[libc\\.so" OR NOT listing MATCHES " UND +[a-z_]")
  message(FATAL_ERROR "${READELF} lists no libraries or no imports for ${PROGRAM}.")
endif()

string(REPLACE "," ";" functions "${FUNCTIONS}")
string(REPLACE "," ";" libraries "${LIBRARIES}")
set(found "")
foreach(function IN LISTS functions)
  if(listing MATCHES " UND +${function}[@ \n]")
    list(APPEND found "imports ${function}")
  endif()
endforeach()
foreach(library IN LISTS libraries)
  if(listing MATCHES "\\[${library}[-.]")
    list(APPEND found "links ${library}")
  endif()
endforeach()

if(found)
  file(REMOVE ${PROGRAM})
  list(JOIN found ", " found)
  message(FATAL_ERROR "${PROGRAM} ${found}. See rescue/programs/README.md.")
endif()
