# On a system with apt, the first configuration prints the command that installs the missing packages, because `pip install` runs it on
# machines that have not even a compiler. Libraries from elsewhere are as good, so Dependencies.cmake decides whether the build goes on.
if(NOT STATOR_CONFIGURED)
  execute_process(COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deploy/install build --print
                  RESULT_VARIABLE RESULT OUTPUT_VARIABLE PRINTED ERROR_VARIABLE PRINTED OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(RESULT EQUAL 3)
    message(NOTICE "Stator needs system packages that are missing here. As root, run:\n\n  ${PRINTED}\n\n"
                   "It also needs GCC 16 or newer (docs/start/install.md).\n")
  endif()
endif()
