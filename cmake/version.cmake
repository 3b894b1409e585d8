# moldau_commit: one generated file with the commit that `moldau version --verbose` prints. Every build runs this file as a script,
# which writes only when the text changes. A new commit therefore compiles one line and links the program.
if(NOT CMAKE_SCRIPT_MODE_FILE)
  set(commit_source ${CMAKE_BINARY_DIR}/generated/commit.cc)
  add_custom_target(find_commit BYPRODUCTS ${commit_source} COMMENT "Looking up the commit" VERBATIM
    COMMAND ${CMAKE_COMMAND} -DCHECKOUT=${CMAKE_SOURCE_DIR} -DOUTPUT=${commit_source} -P ${CMAKE_CURRENT_LIST_FILE})
  add_library(moldau_commit STATIC ${commit_source})
  add_dependencies(moldau_commit find_commit)
  target_link_libraries(moldau_main PRIVATE moldau_commit)
  set_property(GLOBAL APPEND PROPERTY MOLDAU_COLD_LIBRARIES moldau_commit)
  return()
endif()

cmake_minimum_required(VERSION 3.25)
set(commit "$ENV{MOLDAU_COMMIT}")  # for a build without git or .git
if(commit STREQUAL "" AND EXISTS "${CHECKOUT}/.git")  # not the commit of an enclosing repository
  execute_process(COMMAND git -C "${CHECKOUT}" rev-parse --verify HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND git -C "${CHECKOUT}" --no-optional-locks status --porcelain --untracked-files=no OUTPUT_VARIABLE changes ERROR_QUIET)
  if(NOT "${changes}" STREQUAL "")
    string(APPEND commit "-modified")
  endif()
endif()
if(NOT commit MATCHES "^[0-9a-f]+(-modified)?$")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT "${OUTPUT}" CONTENT "namespace moldau::cmd { const char* source_commit() { return \"${commit}\"; } }\n")
