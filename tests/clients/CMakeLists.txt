# What the command line keeps, erases and reveals, against a real server.
chasqui_wanted(wanted clients release)
if(NOT wanted)
  return()
endif()
foreach(scenario captions pipes unsent_input downloads revocation unknown_device export metadata signed_links)
  add_test(NAME clients.${scenario} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.py ${CMAKE_BINARY_DIR}/bin ${scenario})
  set_tests_properties(clients.${scenario} PROPERTIES LABELS "release;clients" TIMEOUT 300)
endforeach()

function(chasqui_client_scenarios script)
  foreach(scenario ${ARGN})
    add_test(NAME clients.${script}.${scenario}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py ${CMAKE_BINARY_DIR}/bin ${scenario})
    set_tests_properties(clients.${script}.${scenario} PROPERTIES LABELS "release;clients" TIMEOUT 300)
  endforeach()
endfunction()
chasqui_client_scenarios(admin users paging invitations bots reports retention connections help_and_completion)
chasqui_client_scenarios(accounts password_reset two_factor expired_login http_messages directory)
