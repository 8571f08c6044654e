# The client core in WebAssembly and @chasqui/client. `build` makes both, apart from this build; here are their tests, as
# users have them: against the server that is delivered.
chasqui_wanted(wanted release)
if(wanted AND TARGET core_client)
  set(generated ${CMAKE_BINARY_DIR}/web/core/web.pb)
  add_custom_command(OUTPUT ${generated}.cc ${generated}.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${CMAKE_BINARY_DIR} web/core/web.proto
    DEPENDS core/web.proto ${CMAKE_SOURCE_DIR}/proto/client.proto COMMENT "protoc web.proto")
  add_custom_target(web_proto_sources DEPENDS ${generated}.cc)  # The linter needs the header, but no library.
  add_library(web_proto STATIC ${generated}.cc)
  add_dependencies(web_proto web_proto_sources)
  target_link_libraries(web_proto PUBLIC proto)
  chasqui_program(web_trace SOURCES core/trace.cc core/boundary.cc core/happenings.cc DEPS web_proto core_client)
  chasqui_unity(web_trace)
  chasqui_cold(web_proto web_trace)

  function(web_test name)
    add_test(NAME web.${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(web.${name} PROPERTIES LABELS "release;web" TIMEOUT 600 SKIP_RETURN_CODE 77 FIXTURES_REQUIRED web)
    if(NOT name MATCHES "^(core|core_units)$")
      chasqui_needs(chasquid chasqui FOR web.${name})
    endif()
  endfunction()
  add_test(NAME web.build COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(web.build PROPERTIES LABELS "release;web" TIMEOUT 600 PROCESSORS 2 FIXTURES_SETUP web)
  web_test(core ${CMAKE_CURRENT_SOURCE_DIR}/core/check $<TARGET_FILE:web_trace>)
  chasqui_needs(web_trace FOR web.core)
  web_test(core_units ${CMAKE_CURRENT_SOURCE_DIR}/core/unit_tests)
  set_tests_properties(web.core_units PROPERTIES LABELS slow TIMEOUT 900)  # to compile them
  # One test for each file FOLDER/tests/NAME_test.ts.
  function(web_test_files folder)
    file(GLOB names CONFIGURE_DEPENDS ${folder}/tests/*_test.ts)
    list(TRANSFORM names REPLACE ".*/(.*)_test.ts" "\\1")
    foreach(name ${names})
      web_test(${folder}.${name} ${CMAKE_COMMAND} -E env CHASQUI_TEST=${name} ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/check
        ${CMAKE_BINARY_DIR}/bin)
    endforeach()
  endfunction()
  web_test_files(sdk)
  set_tests_properties(web.sdk.react_native PROPERTIES TIMEOUT 1800)  # It installs React Native, and runs Metro.
  web_test(released_sdk ${CMAKE_SOURCE_DIR}/tests/released/check ${CMAKE_BINARY_DIR}/bin sdk)
  web_test(from_git ${CMAKE_COMMAND} -E env CHASQUI_FROM_GIT=1 CHASQUI_BIN_DIR=${CMAKE_BINARY_DIR}/bin
    node --test sdk/dist/tests/docs_test.js)
  set_tests_properties(web.from_git PROPERTIES LABELS slow TIMEOUT 1200)
  if(CHASQUI_WEB)
    web_test_files(app)
    chasqui_needs(chasqui-sim FOR web.app.film)
    chasqui_needs(faulty_disk FOR web.app.admin_activity)
    chasqui_needs(shifted_clock FOR web.app.reading_date)
  endif()
endif()
