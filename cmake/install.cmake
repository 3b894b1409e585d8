# `cmake --install`: the program as it was built, its man page and completions, the manual, and example files.
include(GNUInstallDirs)

install(TARGETS moldau)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES packaging/server.properties packaging/moldau.service DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(FILES packaging/prometheus-alerts.yml packaging/prometheus-aliases.yml packaging/grafana-dashboard.json DESTINATION ${CMAKE_INSTALL_DATADIR}/moldau)

# The man page and the completions are made from the program's own output, so that they cannot go stale.
install(CODE "
  set(share [[${CMAKE_INSTALL_DATADIR}]])
  cmake_path(ABSOLUTE_PATH share BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}/\")
  execute_process(COMMAND [[${Python3_EXECUTABLE}]] -B [[${CMAKE_SOURCE_DIR}/tools/document_commands.py]] [[$<TARGET_FILE:moldau>]]
                          \"\$ENV{DESTDIR}\${share}\"
                  OUTPUT_VARIABLE written COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL \"[^\\n]+\" written \"\${written}\")
  foreach(file \${written})
    message(STATUS \"Installing: \$ENV{DESTDIR}\${share}/\${file}\")
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${share}/\${file}\")
  endforeach()")
