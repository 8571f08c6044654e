# What chasquid serves to browsers: `web/build app` makes one C++ file of it.
set(web_files none.cc)
if(CHASQUI_WEB)
  set(web ${CMAKE_SOURCE_DIR}/web)
  set(core ${CMAKE_SOURCE_DIR}/core)
  set(web_files ${CMAKE_BINARY_DIR}/web/web_files.cc)
  file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS *.html *.js *.svg icons/* *.webmanifest src/* ${web}/sdk/src/*.ts
    ${web}/core/*.cc ${web}/core/*.h ${web}/core/wasm/* ${core}/base/*.cc ${core}/base/*.h ${core}/client/*.cc
    ${core}/client/*.h ${CMAKE_SOURCE_DIR}/cli/media/camera_data* ${CMAKE_SOURCE_DIR}/net/http/file_type.*)
  list(FILTER web_sources EXCLUDE REGEX "/gen/|_test[.]cc$")
  add_custom_command(OUTPUT ${web_files} COMMAND ${web}/build app ${web_files}
    DEPENDS ${web_sources} ${web}/build ${web}/package-lock.json ${CMAKE_SOURCE_DIR}/proto/client.proto
      ${web}/core/web.proto
    COMMENT "the client for browsers" VERBATIM)
endif()
add_library(web_files STATIC ${web_files})
target_link_libraries(web_files PRIVATE chasqui_options)
