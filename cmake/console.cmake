# Bundles console/ into one source file of the layer console/assets. The script lists the files of console/src in the depfile.

set(GENERATED_console_assets ${CMAKE_BINARY_DIR}/generated/console/assets/asset_table.cc)
set(console_inputs tools/console_assets.py tools/console_workspace.py console/package.json console/package-lock.json
    console/tsconfig.json console/openapi.yaml)
list(TRANSFORM console_inputs PREPEND ${CMAKE_SOURCE_DIR}/)
add_custom_command(OUTPUT ${GENERATED_console_assets}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tools/console_assets.py ${GENERATED_console_assets}
  DEPENDS ${console_inputs} DEPFILE ${GENERATED_console_assets}.d COMMENT "Bundling console/" VERBATIM)
